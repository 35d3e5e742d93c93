// The limit on a node's data where `maxmemory` is 0.
//
// A node that runs out of memory while it applies an entry does so again at each start, and so do
// the other replicas. So there is always a limit, above which writes are refused before they enter
// the log.
#pragma once

#include <algorithm>
#include <cstddef>

namespace synchrodb {

// A large machine keeps a quarter of its memory in reserve, and at least 1 GiB for a script and a
// large reply. A smaller one gives the data half of what it has above 512 MiB, as the manual
// advises, and a quarter at least. Where the memory is unknown (0), there is no limit (0).
constexpr std::size_t default_memory_limit(std::size_t usable_bytes) {
  constexpr std::size_t kOneGibibyte = std::size_t{1} << 30;
  const auto beside = [usable_bytes](std::size_t reserve) {
    return usable_bytes - std::min(reserve, usable_bytes);
  };
  const std::size_t quarter = usable_bytes / 4;
  return std::max({beside(std::max(quarter, kOneGibibyte)), beside(kOneGibibyte / 2) / 2, quarter});
}

}  // namespace synchrodb
