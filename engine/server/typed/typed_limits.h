// How much a node's typed service takes on. The simulator makes these small.
#pragma once

#include <cstddef>

namespace synchrodb {

struct TypedLimits {
  // Calls under way on a node, and what they carry.
  std::size_t max_calls = 4096;
  std::size_t max_call_bytes = std::size_t{128} << 20;
  std::size_t max_watches = 1024;
  std::size_t max_watches_per_connection = 64;
};

}  // namespace synchrodb
