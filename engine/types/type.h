// The kinds of values that a key may hold.
#pragma once

#include <cstdint>
#include <string_view>

namespace synchrodb {

// The numbers are in snapshots (snapshot_format.h).
enum class Type : std::uint8_t {
  kString = 0,
  kHash = 1,
  kSet = 2,
  kList = 3,
  kSortedSet = 4,
  kStream = 5,
};

// Redis' word for it, which TYPE answers.
constexpr std::string_view to_string(Type type) {
  switch (type) {
    case Type::kString:
      return "string";
    case Type::kHash:
      return "hash";
    case Type::kSet:
      return "set";
    case Type::kList:
      return "list";
    case Type::kSortedSet:
      return "zset";
    case Type::kStream:
      return "stream";
  }
  return "";
}

}  // namespace synchrodb
