// Positions as Redis' commands say them: negative ones count from the end, -1 is the last.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace synchrodb {

// Both ends are included; empty if `last` is before `first`.
struct RankRange {
  std::size_t first = 1;
  std::size_t last = 0;

  bool empty() const { return last < first; }
  std::size_t size() const { return empty() ? 0 : last - first + 1; }
};

// Of a collection with `size` elements; nothing if there is no such one.
inline std::optional<std::size_t> index_in(std::int64_t index, std::size_t size) {
  const auto count = static_cast<std::int64_t>(size);
  if (index >= count || index < -count) return std::nullopt;
  return static_cast<std::size_t>(index < 0 ? index + count : index);
}

// The part of the range that there is.
inline RankRange range_in(std::int64_t start, std::int64_t stop, std::size_t size) {
  const auto count = static_cast<std::int64_t>(size);
  if (start < 0) start = std::max<std::int64_t>(start + count, 0);
  if (stop < 0) stop += count;
  stop = std::min(stop, count - 1);
  if (stop < 0 || start > stop) return {};
  return {static_cast<std::size_t>(start), static_cast<std::size_t>(stop)};
}

}  // namespace synchrodb
