// Which nodes CLUSTER shows as masters, and of which slots.
#pragma once

#include <algorithm>
#include <vector>

#include "engine/server/commands/call/server_context.h"

namespace synchrodb {

inline std::vector<MasterRange> ranges_of(const ClusterFacts& cluster) {
  return cluster.ranges.empty() ? std::vector<MasterRange>{{{}, cluster.master()}} : cluster.ranges;
}

// In the order of their first slots; node 0 while none is known.
inline std::vector<NodeId> masters_of(const ClusterFacts& cluster) {
  std::vector<NodeId> masters;
  for (const MasterRange& range : ranges_of(cluster)) {
    if (std::ranges::count(masters, range.master) == 0) masters.push_back(range.master);
  }
  return masters;
}

// The node itself, if it is one.
inline NodeId master_of(const ClusterFacts& cluster, NodeId node) {
  const std::vector<NodeId> masters = masters_of(cluster);
  return std::ranges::count(masters, node) > 0 ? node : masters.front();
}

}  // namespace synchrodb
