// What a node tells all others of itself, while the placement is selective.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/configuration.h"
#include "engine/placement/disk_report.h"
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
  std::uint64_t evictable_bytes = 0;  // a part of `bytes`

  bool operator==(const LedGroup&) const = default;
};

struct NodeReport {
  NodeId node;
  NodeLabels labels = {};
  std::uint64_t used_bytes = 0;
  std::uint64_t max_bytes = 0;  // 0: no limit
  // The members that it has not heard, or has seen restart again and again, for `repair-after-ms`.
  std::vector<NodeId> silent = {};
  std::map<GroupId, LedGroup> led = {};
  // The groups of which it has data, with their shares of `max_bytes`; 0: no limit.
  std::map<GroupId, std::uint64_t> quotas = {};
  std::uint64_t received_bytes = 0;  // of the snapshots that are arriving
  bool volatile_log = false;

  // Release 0.3.0 neither sends nor reads the rest.
  std::uint64_t incarnation = 0;      // differs after each start; 0: unknown
  std::uint64_t disk_stall_ms = 0;    // for how long its disk has been hanging; 0: it works
  std::uint64_t evictable_bytes = 0;  // a part of `used_bytes`

  // Release 0.4.0 neither sends nor reads this. It is left out where it is unknown.
  DiskReport disk = {};

  std::string encode() const;
  // Hostile input is safe.
  static std::optional<NodeReport> decode(std::string_view bytes);
  bool operator==(const NodeReport&) const = default;
};

}  // namespace synchrodb
