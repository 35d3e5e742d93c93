// What the meta group keeps for all: which groups there are, and which slots are to move.
//
// One move is under way at a time. Its id and the numbers of all attempts at it come from one
// counter, so any group can tell an old message from a new one.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "engine/placement/slot_map.h"

namespace synchrodb {

// Slots that are to belong to a group, wherever they are now.
struct Assignment {
  SlotRange slots;
  GroupId target = kMetaGroup;
  bool operator==(const Assignment&) const = default;
};

struct Move {
  std::uint64_t id = 0;
  SlotRange slots;
  GroupId source = kMetaGroup;
  GroupId target = kMetaGroup;
  bool operator==(const Move&) const = default;
};

void put_move(const Move& move, std::string& out);
Move read_move(ByteReader& in);

// What an operator asks for.
struct ShardPlan {
  std::uint64_t groups = 0;            // at least this many
  std::vector<NodeId> initial_voters;  // of the new groups; ascending
  std::vector<Assignment> assignments;

  std::string encode() const;
  static std::optional<ShardPlan> decode(std::string_view bytes);
};

// The fewest slots to move so that each of `groups` has as many as the others.
std::vector<Assignment> spread_evenly(const SlotMap& map, std::uint64_t groups);

struct Directory {
  // A failure repeats at most so much, and so much is on two groups at once.
  static constexpr std::uint32_t kMaxSlotsOfAMove = 512;

  std::vector<std::vector<NodeId>> initial_voters;  // of group 2, 3 ...
  std::optional<Move> move;                         // under way
  std::deque<Assignment> queue;
  std::uint64_t counter = 0;

  std::uint64_t groups() const { return initial_voters.size() + 1; }
  // In the move under way and in the queue.
  std::uint32_t slots_left() const;
  // Takes the next move from the queue, if there is one.
  void advance(const SlotMap& map);

  void put(std::string& out) const;
  static Directory read(ByteReader& in);
};

}  // namespace synchrodb
