// The last step of an import from servers: the copy is complete only if they have not changed
// since.
#pragma once

#include <string>

#include "cmd/cli/transfer/cluster.h"
#include "cmd/cli/transfer/sources/deployment.h"

namespace synchrodb::cli::transfer {

// Throws if a master's feed holds a write other than an expiry. `advice` ends the message.
void require_no_later_writes(Deployment& source, Cluster& cluster, Progress& progress,
                             const std::string& advice);

// The same for masters without feeds: scans them again, and compares their keys and libraries with
// the cluster, which has been verified to hold `snapshot`.
void require_same_scan(Deployment& source, Snapshot& snapshot, Cluster& cluster,
                       Progress& progress);

}  // namespace synchrodb::cli::transfer
