// An export from a backup, which is of one moment however the cluster is written to. The backup
// passes through a temporary file, and one group at a time is in memory.
#pragma once

#include <vector>

#include "cmd/cli/common/context.h"
#include "cmd/cli/transfer/cluster.h"
#include "cmd/cli/transfer/export/export_file.h"

namespace synchrodb::cli::transfer {

// Writes all of `file`, but does not commit it. `cluster` only says which cluster is meant.
void export_snapshot(const Context& context, Cluster& cluster, Progress& progress, bool skip_lost,
                     ExportFile& file);

// The slots that an export leaves out, ascending. A lock that waits for a lost group hides its
// slot, too.
std::vector<SlotRange> slots_to_leave_out(const net::administration::LostSlots& lost);

}  // namespace synchrodb::cli::transfer
