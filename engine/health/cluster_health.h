// Judges a survey. These pure functions are all that the command line, the metrics and the status
// page know of a cluster's health.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "engine/health/assessment.h"
#include "engine/health/group_health.h"

namespace synchrodb {

// A move that has not got on for so long is stuck.
inline constexpr Duration kStuckMove = seconds(60);
// A node is nearly full from this share of its `maxclients` on, or of its `maxmemory` if it can
// evict nothing.
inline constexpr std::uint64_t kNearlyFullPercent = 90;
// Two clocks disagree if they are further apart than this.
inline constexpr Duration kWrongClock = seconds(1);
// Of this option, nodes report only a fingerprint.
inline constexpr std::string_view kPasswordOption = "requirepass";

struct HealthReport {
  // The verdict is "healthy", "degraded" (every group serves) or "unavailable" (some group does
  // not, as far as the asking node can tell).
  Assessment assessment;
  std::vector<GroupHealth> groups;

  // These count only the groups that are needed.
  std::size_t unavailable_groups = 0;
  std::uint64_t unavailable_slots = 0;
  std::size_t missing_copies = 0;
  std::size_t replicas_to_move = 0;
  Duration moves_idle = {};  // 0: nothing is to move
  // A survey in a moment may find fewer problems, since leaders or members are changing.
  bool in_transition = false;
};

HealthReport judge_health(const Survey& survey);

// Every Finding::kind that judge_health() can give, the gravest first.
std::vector<std::string_view> kinds_of_problems();

// The nodes that an operator wants to stop together.
struct StopRequest {
  std::vector<NodeId> nodes = {};
  std::string zone = {};  // all of its members as well; empty: none
};

// Whether every group goes on serving without these nodes: "safe" or "unsafe". Only voters that are
// known to keep up count. "unknown": the request names a node or a zone that the cluster lacks.
Assessment judge_stop(const Survey& survey, const HealthReport& report, const StopRequest& request);

}  // namespace synchrodb
