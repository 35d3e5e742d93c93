// What scripts and functions say of themselves.
//
// Every node has all data, and answers with the latest: what allow-stale, no-cluster and
// allow-cross-slot-keys are about does not come up here. They are read, and told by FUNCTION LIST.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace synchrodb {

// Of the whole text of a script or library. Whoever reads its first line refuses a longer one.
inline constexpr std::size_t kMaxScriptBytes = std::size_t{256} << 10;

// Bits; their numbers are in snapshots.
enum ScriptFlag : std::uint8_t {
  kNoWrites = 1u << 0,
  kAllowOom = 1u << 1,  // may need more memory when it is full
  kAllowStale = 1u << 2,
  kNoCluster = 1u << 3,
  kAllowCrossSlotKeys = 1u << 4,
};

struct ScriptFlagName {
  ScriptFlag flag;
  std::string_view name;
};
// In the order in which FUNCTION LIST tells them.
inline constexpr ScriptFlagName kScriptFlagNames[] = {
    {kNoWrites, "no-writes"},
    {kAllowOom, "allow-oom"},
    {kAllowStale, "allow-stale"},
    {kNoCluster, "no-cluster"},
    {kAllowCrossSlotKeys, "allow-cross-slot-keys"},
};
inline constexpr std::uint8_t kAllScriptFlags = (1u << 5) - 1;

}  // namespace synchrodb
