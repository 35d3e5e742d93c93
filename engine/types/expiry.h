// When a key, or a field of a hash, expires: in milliseconds of log time since 1970.
#pragma once

#include <cstdint>

namespace synchrodb {

inline constexpr std::int64_t kNoExpiry = -1;
// The latest expiry of a field that Redis accepts, in the year 4199.
inline constexpr std::int64_t kMaxFieldExpiryMs = (std::int64_t{1} << 46) - 1;

// Whatever expires is still there during the millisecond of its expiry.
constexpr bool is_past(std::int64_t expiry_ms, std::int64_t now_ms) {
  return expiry_ms != kNoExpiry && expiry_ms < now_ms;
}

}  // namespace synchrodb
