#include "sim/liveness/placement_at_rest.h"

#include "engine/placement/planner.h"
#include "engine/placement/shard_state.h"
#include "engine/server/admin/placement_administration.h"
#include "engine/server/admin/shard_administration.h"
#include "sim/host/addresses.h"

namespace synchrodb::sim {
namespace {

std::string stray_replica(Cluster& cluster) {
  for (const NodeId id : cluster.configuration(kMetaGroup).members()) {
    for (const Replica* replica : cluster.find(id)->replicas()) {
      const bool empty = !replica->protocol().status().last && !replica->snapshot_index() &&
                         replica->state_machine().key_count() == 0 &&
                         replica->snapshot_received() == 0;
      if (empty || cluster.wanted(replica->group()).contains(id)) continue;
      return host_of(id) + " keeps a replica of group " + std::to_string(replica->group().value);
    }
  }
  return "";
}

}  // namespace

std::string unfinished_placement(Cluster& cluster) {
  const ServerParts& leader = *cluster.leader(kMetaGroup)->parts();
  const ShardState& shards = leader.meta_replica()->state_machine().shards();
  const Placement& placement = shards.directory.placement;
  for (const auto& [id, node] : placement.nodes) {
    if (node.dead) return host_of(id) + " runs, and counts as dead";
  }
  if (plan_placement(placement, leader.node.view().census()).placement != placement)
    return "the planner does not rest";
  if (slots_to_move(shards) > 0) return "a group that should have no slots has some";
  if (std::string stray = stray_replica(cluster); !stray.empty()) return stray;
  return placement_progress(leader).replicas_to_move > 0 ? "the operator is told of moving replicas"
                                                         : "";
}

}  // namespace synchrodb::sim
