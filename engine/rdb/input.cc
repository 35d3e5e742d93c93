#include "engine/rdb/input.h"

#include <utility>

namespace synchrodb::rdb {
namespace {

// LZF: runs of literals, and references to what was there before. False: malformed.
bool decompress(std::string_view from, std::size_t size, const Allowance& allowance,
                std::string& to) {
  for (std::size_t at = 0; at < from.size();) {
    allowance.step();
    const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(from[i]); };
    const std::size_t control = byte(at++);
    if (control < 32) {
      const std::size_t literals = control + 1;
      if (literals > from.size() - at || literals > size - to.size()) return false;
      to.append(from, at, literals);
      at += literals;
      continue;
    }
    std::size_t length = control >> 5;
    if (length == 7) {
      if (at == from.size()) return false;
      length += byte(at++);
    }
    if (at == from.size()) return false;
    const std::size_t back = ((control & 31) << 8 | byte(at++)) + 1;
    length += 2;
    if (back > to.size() || length > size - to.size()) return false;
    // It may reach into what it makes.
    for (std::size_t i = 0; i < length; ++i) to.push_back(to[to.size() - back]);
  }
  return to.size() == size;
}

}  // namespace

std::string_view Input::take(std::size_t size) {
  if (size > rest_.size()) {
    fail();
    return {};
  }
  const std::string_view taken = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return taken;
}

std::uint8_t Input::byte() {
  const std::string_view taken = take(1);
  return taken.empty() ? 0 : static_cast<std::uint8_t>(taken.front());
}

std::uint64_t Input::little_endian(std::size_t bytes) {
  std::uint64_t value = 0;
  int shift = 0;
  for (const char c : take(bytes)) {
    value |= static_cast<std::uint64_t>(static_cast<unsigned char>(c)) << shift;
    shift += 8;
  }
  return value;
}

std::uint64_t Input::big_endian(std::size_t bytes) {
  std::uint64_t value = 0;
  for (const char c : take(bytes)) value = value << 8 | static_cast<unsigned char>(c);
  return value;
}

// `special`: it is none, but says how a string is written.
std::uint64_t Input::length(bool& special) {
  const std::uint8_t first = byte();
  special = first >> 6 == 3;
  if (first >> 6 == 1) return static_cast<std::uint64_t>(first & 63) << 8 | byte();
  if (first >> 6 != 2) return first & 63;
  if (first != 0x80 && first != 0x81) fail();
  return big_endian(first == 0x80 ? 4 : 8);
}

std::uint64_t Input::length() {
  bool special = false;
  const std::uint64_t value = length(special);
  if (special) fail();
  return ok_ ? value : 0;
}

std::size_t Input::count() {
  const std::uint64_t items = length();
  if (items > rest_.size()) fail();
  return ok_ ? static_cast<std::size_t>(items) : 0;
}

std::string Input::string() {
  bool special = false;
  const std::uint64_t value = length(special);
  if (!special) {
    const std::string_view plain = take(value);
    if (!allowance_->take(plain.size())) fail();
    return ok_ ? std::string(plain) : std::string();
  }
  switch (value) {
    case 0:
      return std::to_string(static_cast<std::int8_t>(byte()));
    case 1:
      return std::to_string(static_cast<std::int16_t>(little_endian(2)));
    case 2:
      return std::to_string(static_cast<std::int32_t>(little_endian(4)));
    case 3:
      return decompressed();
    default:
      fail();
      return {};
  }
}

std::string Input::decompressed() {
  const std::uint64_t compressed = length();
  const std::uint64_t size = length();
  const std::string_view bytes = take(compressed);
  if (!ok_ || !allowance_->take(size)) {
    fail();
    return {};
  }
  std::string text;
  if (!decompress(bytes, size, *allowance_, text)) fail();
  return text;
}

}  // namespace synchrodb::rdb
