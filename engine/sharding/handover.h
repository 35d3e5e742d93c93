// Moves and transactions need a link between the leaders of their groups. In a partial partition
// each group may keep its quorum without that link, and sealed or locked slots would stay so until
// the network heals, while decisions piled up. The leader that holds them hands its group to a node
// that has the link.
#pragma once

#include <vector>

#include "engine/sharding/shard_host.h"

namespace synchrodb {

// Whether each of `leaders` answers `node`. Parks.
bool reaches_all(Env& env, NodeId node, const std::vector<NodeId>& leaders);

// Transfers the leadership of `led` if a leader of `needed` does not answer this node, and another
// voter follows the leaders of them all; if possible to one that they answer. So a group that has
// no leader causes no transfer. Returns whether one has begun. Parks.
bool hand_over_if_cut_off(Env& env, Client& client, const Replica& led,
                          const std::vector<GroupId>& needed);

}  // namespace synchrodb
