#include "engine/storage/pinning.h"

#include <algorithm>

namespace synchrodb::storage {

std::vector<GroupId> groups_that_pin_too_much(const std::map<GroupId, GroupLog>& groups,
                                              std::uint64_t new_segment,
                                              std::uint64_t segment_bytes,
                                              std::uint64_t most_bytes) {
  if (groups.size() < 2) return {};
  std::uint64_t oldest = new_segment;
  for (const auto& [group, log] : groups) {
    oldest = std::min(oldest, log.oldest_segment().value_or(new_segment));
  }
  if (oldest == new_segment) return {};
  std::vector<GroupId> chosen;
  std::uint64_t cost = 0;
  for (const auto& [group, log] : groups) {
    if (log.oldest_segment() != oldest) continue;
    cost += log.bytes();
    if (log.bytes() > most_bytes) continue;
    most_bytes -= log.bytes();
    chosen.push_back(group);
  }
  if (cost > (new_segment - oldest) * segment_bytes / 8) return {};
  return chosen;
}

}  // namespace synchrodb::storage
