// What names an entry of a stream: milliseconds and a number within them, "1700000000000-0".
#pragma once

#include <compare>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "engine/base/codec.h"

namespace synchrodb {

struct StreamId {
  std::uint64_t ms = 0;
  std::uint64_t sequence = 0;

  auto operator<=>(const StreamId&) const = default;

  static constexpr StreamId most() {
    return {std::numeric_limits<std::uint64_t>::max(), std::numeric_limits<std::uint64_t>::max()};
  }
  // The next, or the previous one; nothing if there is none.
  std::optional<StreamId> next() const;
  std::optional<StreamId> previous() const;
};

// For Pieces.
inline std::uint64_t order_of(const StreamId& id) {
  return id.ms;
}

std::string to_string(const StreamId& id);

// In snapshots and logs.
inline void put_stream_id(const StreamId& id, std::string& out) {
  put_varint(id.ms, out);
  put_varint(id.sequence, out);
}
inline StreamId read_stream_id(ByteReader& in) {
  const std::uint64_t ms = in.varint();
  return {ms, in.varint()};
}

// "5-1", or "5" for the one with `sequence`.
std::optional<StreamId> parse_stream_id(std::string_view text, std::uint64_t sequence = 0);

// An end of a range: an id, "-" and "+" for the least and the greatest, "(" before one that is not
// within. `at_start`: which end, since an id may lack its sequence.
struct StreamBound {
  StreamId id;
  bool valid = false;
  bool exists = true;  // false: what is beyond the very first or last id
};
StreamBound parse_stream_bound(std::string_view text, bool at_start);

}  // namespace synchrodb
