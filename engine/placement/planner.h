// Decides where replicas go. A pure function, which changes nothing when given its own result.
//
// In this order it gives each group its number of copies, replaces the replicas of dead and
// draining nodes, spreads each group over hosts and zones, evens out the nodes' numbers of
// replicas, and matches groups to leaders. It ignores load. Two copies never go to one host, and a
// replica does not move where its group would be less spread than the members allow.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "engine/placement/placement.h"

namespace synchrodb {

// What a node knows of the cluster as it is.
struct Census {
  static constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();

  struct Node {
    NodeLabels labels;
    std::uint64_t free_bytes = kUnlimited;
  };
  struct Group {
    std::vector<NodeId> holders;  // its voters: a learner's copy may not count in free_bytes yet
    std::uint64_t bytes = 0;
    bool leaderless = false;
  };

  std::vector<NodeId> members;  // the meta group's voters
  std::uint64_t founded = 1;    // how many groups there are
  std::map<NodeId, Node> answering = {};
  std::vector<NodeId> dead = {};  // as Placement::Node::dead
  std::map<GroupId, Group> groups = {};
};

struct PlannedPlacement {
  Placement placement;  // with the revision that it was given
  // Why a group lacks a copy, or keeps one on a dead or draining node; the first of each kind.
  std::string lacking = {};
  std::map<NodeId, std::string> stuck = {};
};

// `wanted`: the placement in force, with whatever an operator has changed in it.
PlannedPlacement plan_placement(Placement wanted, const Census& census);

}  // namespace synchrodb
