#include "engine/placement/leader_matching.h"

#include <algorithm>
#include <map>
#include <vector>

#include "consensus/configuration.h"

namespace synchrodb {
namespace {

using LeaderCounts = std::map<NodeId, int>;  // of the active nodes

// Passes leaderships along a chain of groups, from `from` to a node that leads at least two fewer.
// The nodes between them keep their counts. Without such a chain, the matching is optimal.
bool shift_leadership(Placement& placement, LeaderCounts& led, NodeId from) {
  std::map<NodeId, Placement::Group*> reached_by{{from, nullptr}};
  std::vector<NodeId> queue{from};
  for (std::size_t i = 0; i < queue.size(); ++i) {
    if (NodeId to = queue[i]; led[to] + 2 <= led[from]) {
      ++led[to];
      --led[from];
      while (to != from) std::swap(to, reached_by[to]->leader);
      return true;
    }
    for (auto& [id, group] : placement.groups) {
      if (group.leader != queue[i]) continue;
      for (const NodeId voter : group.voters) {
        if (led.contains(voter) && reached_by.emplace(voter, &group).second) queue.push_back(voter);
      }
    }
  }
  return false;
}

}  // namespace

void match_leaders(Placement& placement, GroupId last) {
  LeaderCounts led;
  for (const auto& [id, node] : placement.nodes) {
    if (node.active()) led[id] = 0;
  }
  for (auto& [id, group] : placement.groups) {
    if (id > last || !led.contains(group.leader) || !contains(group.voters, group.leader))
      group.leader = {};
    if (group.leader) ++led[group.leader];
  }
  for (auto& [id, group] : placement.groups) {
    if (id > last || group.leader) continue;
    for (const NodeId voter : group.voters) {
      if (led.contains(voter) && (!group.leader || led[voter] < led[group.leader]))
        group.leader = voter;
    }
    if (group.leader) ++led[group.leader];
  }
  const auto shifts = [&](const auto& node) {
    return shift_leadership(placement, led, node.first);
  };
  while (std::ranges::any_of(led, shifts)) {
  }
}

}  // namespace synchrodb
