// What operators ask about groups and slots. Refusals are thrown as CommandRefused.
#pragma once

#include <cstdint>
#include <vector>

#include "engine/placement/shard_state.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {

struct ShardWish {
  std::uint64_t groups = 0;  // so many have slots; 0: as many as before
  bool rebalance = false;
  std::vector<Assignment> moves = {};
};

// By the first group's state: those under way, those queued that are not in their place yet, and
// at least those of the groups that are to have none.
std::uint32_t slots_to_move(const ShardState& first);

// That this node has of these slots in the group; an estimate for a group that it lacks.
std::uint64_t keys_in(const ServerParts& parts, GroupId group, SlotRange slots);

// What must happen for it under `placement`, by what this node has applied of the first group, in
// steps that fit `maxmemory`. Parks.
ShardPlan plan_for(const ServerParts& parts, const ShardWish& wish, const Placement& placement);
// A step of the first group's directory. Parks. The error tells whether it may have taken effect.
Result<> ask_directory(const ServerParts& parts, std::vector<std::string> step);

// The plan's assignments, cut where owners change, without what is in its place.
std::vector<Move> moves_of(const ServerParts& parts, const ShardPlan& plan);

// Returns once the groups that are on every node have the members that the first has by now.
void await_members_in_all_groups(const ServerParts& parts, Duration patience);

// Moves a slot to the smallest of the groups that a node leads, unless one of them has it. Parks
// until it is there.
Result<> give_slot_to(const ServerParts& parts, std::uint16_t slot, NodeId node);

}  // namespace synchrodb
