// How an operator's commands wait for groups that are electing a leader.
#pragma once

#include "engine/placement/planner.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {

// Lengthens `timeout` to the time that an election may take, with one split vote.
Duration at_least_an_election(const ServerParts& parts, Duration timeout);

// Asks the members for their reports. A group is leaderless in the result only if no leader has
// reported it for the time of an election. The node must have recovered. Parks.
Census census_after_elections(const ServerParts& parts);

}  // namespace synchrodb
