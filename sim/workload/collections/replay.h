// Checks strict serializability with the log as the witness.
//
// The simulator knows the index at which each write took effect, so no order has to be searched
// for: that order must respect real time, and the sequential model must give every reply that a
// client got. Apart from sorting this takes linear time, for any commands and any number of
// clients. With several groups, "index" means Oracles::position_of().
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "consensus/types.h"
#include "engine/placement/slot_map.h"
#include "sim/workload/collections/model.h"

namespace synchrodb::sim {

// A horizon is the index from which on not all writes are known.
inline constexpr Index kNoHorizon{~std::uint64_t{0}};

struct PlacedWrite {
  Index index;
  std::vector<Argv> commands;  // executed as one step
  std::string reply;           // flattened; its session's, if the client got none
  GroupId group = kMetaGroup;  // that executed it
};

// Must hold in some state from index `from` to index `to`.
struct PlacedRead {
  Index from;
  Index to;
  Argv command;
  std::string reply;
};

// The first reply that the model contradicts, in words. `writes`: all that took effect, by index.
std::optional<std::string> replay(const std::vector<PlacedWrite>& writes,
                                  std::vector<PlacedRead> reads);

// "SADD k a; DEL k", for messages.
std::string spell(const std::vector<Argv>& commands);

}  // namespace synchrodb::sim
