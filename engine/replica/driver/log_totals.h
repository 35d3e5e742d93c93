// What the groups of a node share.
#pragma once

#include <algorithm>
#include <cstdint>

namespace synchrodb {

// Each group holds its log in memory. All groups of a node share what this many would get alone.
inline constexpr std::uint64_t kGroupsInBudget = 4;

constexpr std::uint64_t share_of_one_group(std::uint64_t bytes, std::uint64_t groups) {
  if (groups <= kGroupsInBudget) return bytes;
  return std::max<std::uint64_t>(bytes * kGroupsInBudget / groups, 1);
}

// Of all groups of a node.
struct LogTotals {
  std::uint64_t groups = 0;
  std::uint64_t bytes = 0;  // applied since each one's last snapshot
};

}  // namespace synchrodb
