// Where a command has its keys and what it does with them: the key specifications of Redis 7.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace synchrodb {

struct KeySpec {
  enum class Find : std::uint8_t {
    kRange,    // see `last`, `step` and `limit`
    kCounted,  // the search has ended at the number of keys, which follow it
    kUnknown,  // only the command's own parser finds them
  };

  std::string_view access;  // Redis' flags, separated by spaces: "RW access update"
  // The search begins at this index of argv. With a keyword, it ends behind that word.
  int index = 0;
  std::string_view keyword = {};
  Find find = Find::kRange;
  int last = 0;  // counted from the first key; if negative, from the end of argv
  int step = 1;
  int limit = 0;  // 2: only the first half of the remaining arguments are keys

  // Whether the number of arguments alone tells where the keys are.
  constexpr bool is_fixed() const { return find == Find::kRange && keyword.empty(); }
};

// The access flag of a shard channel: it has a slot, but is no key.
inline constexpr std::string_view kNotKey = "not_key";

constexpr KeySpec key_at(int index, std::string_view access) {
  return {.access = access, .index = index};
}
constexpr KeySpec keys_from(int index, std::string_view access, int last = -1, int step = 1) {
  return {.access = access, .index = index, .last = last, .step = step};
}
constexpr KeySpec keys_counted_at(int index, std::string_view access, int step = 1) {
  return {.access = access, .index = index, .find = KeySpec::Find::kCounted, .step = step};
}
constexpr KeySpec key_after(std::string_view keyword, int from, std::string_view access) {
  return {.access = access, .index = from, .keyword = keyword};
}
constexpr KeySpec keys_after_streams(int from, std::string_view access) {
  return {.access = access, .index = from, .keyword = "STREAMS", .last = -1, .limit = 2};
}
constexpr KeySpec unknown_keys(std::string_view access) {
  return {.access = access, .find = KeySpec::Find::kUnknown};
}

// One key of one call.
struct KeyUse {
  std::size_t position = 0;  // in argv
  std::string_view access;
};

}  // namespace synchrodb
