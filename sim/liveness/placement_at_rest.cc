#include "sim/liveness/placement_at_rest.h"

#include "engine/placement/planner.h"
#include "engine/placement/shard_state.h"
#include "engine/server/admin/placement_administration.h"
#include "engine/server/admin/shard_administration.h"

namespace synchrodb::sim {
namespace {

std::optional<Violation> stray_replica(Cluster& cluster) {
  for (const NodeId id : cluster.configuration(kMetaGroup).members()) {
    for (const Replica* replica : cluster.find(id)->replicas()) {
      const bool empty = !replica->protocol().status().last && !replica->snapshot_index() &&
                         replica->state_machine().key_count() == 0 &&
                         replica->snapshot_received() == 0;
      if (empty || cluster.wanted(replica->group()).contains(id)) continue;
      return violation_at(id, "liveness",
                          "keeps a replica of group " + std::to_string(replica->group().value));
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<Violation> unfinished_placement(Cluster& cluster) {
  const ServerParts& leader = *cluster.leader(kMetaGroup)->parts();
  const ShardState& shards = leader.meta_replica()->state_machine().shards();
  const Placement& placement = shards.directory.placement;
  for (const auto& [id, node] : placement.nodes) {
    if (node.dead) return violation_at(id, "liveness", "runs, and counts as dead");
  }
  if (plan_placement(placement, leader.node.view().census()).placement != placement)
    return Violation{"liveness", "the planner does not rest"};
  if (slots_to_move(shards) > 0)
    return Violation{"liveness", "a group that should have no slots has some"};
  if (std::optional<Violation> stray = stray_replica(cluster)) return stray;
  if (placement_progress(leader).replicas_to_move == 0) return std::nullopt;
  return Violation{"liveness", "the operator is told of moving replicas"};
}

}  // namespace synchrodb::sim
