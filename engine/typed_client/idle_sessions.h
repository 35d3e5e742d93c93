// The sessions that a Database keeps for later writes.
//
// With several groups, a session is in the group of its last write, and it takes some commits to
// bring it to another. So they are kept by group, as far as answers have told where slots are.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "engine/base/hash_slot.h"
#include "net/client/database.h"

namespace synchrodb::net {

// A hint: some slots, and the group that has them.
struct Route {
  std::uint32_t group = 0;  // 0: there is no hint
  std::uint16_t first_slot = 0;
  std::uint16_t last_slot = 0;
};

class IdleSessions {
 public:
  // `most`: for each group.
  explicit IdleSessions(std::size_t most) : most_(most) {}

  // From the answer to a write of that slot.
  void learn(std::uint16_t slot, const Route& route) {
    const bool fits =
        route.first_slot <= slot && slot <= route.last_slot && route.last_slot < kHashSlots;
    if (!fits || route.group == 0 || route.group == group_of(slot)) return;
    groups_.resize(kHashSlots, 1);
    std::fill(groups_.begin() + route.first_slot, groups_.begin() + route.last_slot + 1,
              route.group);
  }

  // The name of the session's last write.
  std::optional<WriteName> take(std::uint16_t slot) {
    std::vector<WriteName>& idle = idle_[group_of(slot)];
    if (idle.empty()) return std::nullopt;
    const WriteName last = idle.back();
    idle.pop_back();
    return last;
  }

  void keep(std::uint16_t slot, const WriteName& last) {
    std::vector<WriteName>& idle = idle_[group_of(slot)];
    if (idle.size() < most_) idle.push_back(last);
  }

 private:
  std::uint32_t group_of(std::uint16_t slot) const { return groups_.empty() ? 1 : groups_[slot]; }

  std::size_t most_;
  std::vector<std::uint32_t> groups_;  // by slot; empty: there is one group
  std::map<std::uint32_t, std::vector<WriteName>> idle_;
};

}  // namespace synchrodb::net
