// What a node tells all others of itself, while the placement is selective.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/configuration.h"
#include "engine/placement/placement.h"

namespace synchrodb {

// A group as its leader sees it.
struct LedGroup {
  Term term;
  Index commit;
  Configuration members;  // the latest
  bool settled = false;   // those are committed, and not joint
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;

  bool operator==(const LedGroup&) const = default;
};

struct NodeReport {
  NodeId node;
  NodeLabels labels = {};
  std::uint64_t used_bytes = 0;
  std::uint64_t max_bytes = 0;      // 0: no limit
  std::vector<NodeId> silent = {};  // members that it has not heard for `repair-after-ms`
  std::map<GroupId, LedGroup> led = {};
  // The groups of which it has data, with their shares of `max_bytes`; 0: no limit.
  std::map<GroupId, std::uint64_t> quotas = {};
  std::uint64_t received_bytes = 0;  // of the snapshots that are arriving
  bool volatile_log = false;

  // Without a limit, the greatest number.
  std::uint64_t free_bytes() const;

  std::string encode() const;
  // Hostile input is safe.
  static std::optional<NodeReport> decode(std::string_view bytes);
  bool operator==(const NodeReport&) const = default;
};

}  // namespace synchrodb
