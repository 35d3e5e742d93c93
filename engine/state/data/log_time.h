// Log time, also called the stamp: the only time that a state machine knows. See "Time" in
// engine/state/README.md.
#pragma once

#include <cstdint>

#include "consensus/types.h"

namespace synchrodb {

// The most that one entry advances log time.
inline constexpr Duration kMaxStampJump = seconds(3600);

// The single civil time that stands for a clock reading: the middle of the interval.
inline WallTime stamp_reading(const WallInterval& wall) {
  // Halves first: neither the sum nor the difference of two readings need fit.
  const std::int64_t odd = (wall.earliest.ns & 1) & (wall.latest.ns & 1);
  return WallTime{(wall.earliest.ns >> 1) + (wall.latest.ns >> 1) + odd};
}

}  // namespace synchrodb
