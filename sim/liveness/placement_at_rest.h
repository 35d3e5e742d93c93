// What a calm cluster with limited copies must come to.
#pragma once

#include <optional>

#include "sim/cluster/cluster.h"

namespace synchrodb::sim {

// What is still to do; nothing: the planner rests, no node counts as dead, the groups that should
// have no slots have none, and no member keeps a stray replica. All members must be running, and
// every group must have a leader.
std::optional<Violation> unfinished_placement(Cluster& cluster);

}  // namespace synchrodb::sim
