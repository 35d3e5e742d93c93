// Moves against `maxmemory`. Every node holds all groups, and so holds the keys of a move's step
// twice, from their import until the source has purged them.
#pragma once

#include <vector>

#include "engine/base/result.h"
#include "engine/env/sync.h"
#include "engine/placement/directory.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {

// The same assignments, cut into steps that take at most half of what this node has left of its
// `maxmemory`; a larger slot is a step of its own. If one does not fit at all, the error says how
// much it needs. Parks.
Result<std::vector<Assignment>> fit_to_memory(const ServerParts& parts,
                                              std::vector<Assignment> assignments);

// The fiber that shares out `maxmemory` while slots move. With the shares of a second ago, the
// target would count keys that the source has purged since, and refuse its clients' writes.
void share_out_memory_during_moves(const ServerParts& parts, Event& limit_changed);

}  // namespace synchrodb
