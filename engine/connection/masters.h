// What a node tells Redis' cluster clients: the leader of a group is the master of its slots.
#pragma once

#include <cstdint>
#include <vector>

#include "engine/placement/slot_map.h"

namespace synchrodb {

class Node;

// Slots whose groups one node leads.
struct MasterRange {
  SlotRange slots;
  NodeId master;  // 0: none is known
  bool operator==(const MasterRange&) const = default;
};

class Masters {
 public:
  // `node` has the id `self`, and outlives this.
  Masters(const Node& node, NodeId self) : node_(node), self_(self) {}

  // To be called now and then, so that a group's last leader is known while it elects another.
  void note_leaders();
  // Who leads the group, or has led it last; 0: unknown.
  NodeId of(GroupId group);

  // For CLUSTER SLOTS: each slot once, ascending, and neighbours have different masters.
  // The node must have recovered.
  std::vector<MasterRange> ranges();
  // Whom -MOVED names for the slot: its master in ranges(). 0: this node takes the command, and
  // forwards it if need be.
  NodeId redirection(std::uint16_t slot) const;

 private:
  NodeId leader_of(GroupId group) const;
  bool is_member(NodeId node) const;

  const Node& node_;
  NodeId self_;
  std::vector<NodeId> last_leaders_;  // by group, from the first
};

}  // namespace synchrodb
