// What a pipeline promises when its keys are in several groups.
#pragma once

#include <cstdint>

namespace synchrodb {

enum class PipelineOrder : std::uint8_t {
  // As Redis: commands take effect in their order. Each change of group takes a round trip.
  kStrict,
  // As Redis Cluster: only those of one slot do. Neighbouring commands that each stay within a
  // slot go to their groups at once; any other command waits for them, and they for it.
  kPerSlot,
};

}  // namespace synchrodb
