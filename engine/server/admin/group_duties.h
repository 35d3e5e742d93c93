// What a server does for its groups without being asked.
#pragma once

#include "engine/server/parts/server_parts.h"

namespace synchrodb {

// Founds the groups that the options `groups` and `copies` ask for, or warns that they have no
// effect. Parks.
void follow_groups_option(const ServerParts& parts, bool is_founder);
// The fiber of the option `auto-rebalance`.
void keep_slots_even(const ServerParts& parts);
// Of `maxmemory`, each group may use what the others have left.
void share_out_memory(const ServerParts& parts);
// Before a shutdown, so that the others need no election timeout to go on. Parks.
void hand_groups_over(const ServerParts& parts);

}  // namespace synchrodb
