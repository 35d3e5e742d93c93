// A string as a row of bits: bit 0 is the highest of the first byte.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "engine/base/numbers.h"
#include "engine/commands/context.h"

namespace synchrodb {

// Of a bit that a string may have.
inline std::optional<std::size_t> parse_bit_offset(std::string_view text) {
  const auto offset = parse_integer(text);
  if (!offset || *offset < 0 || static_cast<std::uint64_t>(*offset) / 8 >= kMaxStringBytes) {
    return std::nullopt;
  }
  return static_cast<std::size_t>(*offset);
}

// Zero behind the end.
inline bool bit_at(std::string_view text, std::size_t offset) {
  if (offset / 8 >= text.size()) return false;
  return (static_cast<unsigned char>(text[offset / 8]) >> (7 - offset % 8) & 1) != 0;
}

}  // namespace synchrodb
