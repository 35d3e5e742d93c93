// Counts in sentences.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace synchrodb::check {

// "1 key", "2 keys".
inline std::string plural(std::uint64_t count, std::string_view noun) {
  return std::to_string(count) + " " + std::string(noun) + (count == 1 ? "" : "s");
}

}  // namespace synchrodb::check
