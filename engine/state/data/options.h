// The settings of a state machine.
#pragma once

#include <cstddef>

#include "engine/placement/slot_map.h"

namespace synchrodb {

// Must be equal on all nodes of a group, and for its whole life: they decide what commands do.
struct StateMachineOptions {
  std::size_t max_sessions = 65'536;
  GroupId group = kMetaGroup;
};

// Of the keys whose memory is requested together, ahead of their commands.
inline constexpr std::size_t kMaxPrefetchedKeys = 32;

}  // namespace synchrodb
