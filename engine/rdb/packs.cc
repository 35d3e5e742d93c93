#include "engine/rdb/packs.h"

#include <algorithm>
#include <cstdint>

#include "engine/base/numbers.h"
#include "engine/rdb/input.h"

namespace synchrodb::rdb {
namespace {

constexpr std::uint8_t kPackEnd = 0xff;

std::string signed_number(std::uint64_t bits, std::size_t bytes) {
  const int unused = static_cast<int>(64 - 8 * bytes);
  return std::to_string(static_cast<std::int64_t>(bits << unused) >> unused);
}

// ---- listpacks ---------------------------------------------------------------------------------

std::string read_packed(std::uint8_t first, Input& in, std::size_t& size) {
  const auto text = [&](std::size_t head, std::size_t length) {
    size = head + length;
    return std::string(in.take(length));
  };
  const auto number = [&](std::size_t bytes) {
    size = 1 + bytes;
    return signed_number(in.little_endian(bytes), bytes);
  };
  size = 1;
  if (first < 0x80) return std::to_string(first);
  if (first < 0xc0) return text(1, first & 63);
  if (first < 0xe0) {
    size = 2;
    const int bits = (first & 31) << 8 | in.byte();
    return std::to_string(bits >= 1 << 12 ? bits - (1 << 13) : bits);
  }
  if (first < 0xf0) return text(2, static_cast<std::size_t>(first & 15) << 8 | in.byte());
  if (first == 0xf0) return text(5, in.little_endian(4));
  if (first == 0xf4) return number(8);
  if (first <= 0xf3) return number(first - 0xef);
  in.fail();
  return {};
}

// How many bytes say, behind an element, how long it is. From two on, Redis leaves out the greatest
// length that would fit.
std::size_t back_length(std::size_t size) {
  if (size <= 127) return 1;
  std::size_t bytes = 2;
  while (bytes < 5 && size >= (std::size_t{1} << (7 * bytes)) - 1) ++bytes;
  return bytes;
}

void put_back_length(std::size_t size, std::string& out) {
  for (std::size_t i = back_length(size); i-- > 0;) {
    const bool first = i + 1 == back_length(size);
    out.push_back(static_cast<char>((size >> (7 * i) & 127) | (first ? 0 : 128)));
  }
}

void put_little_endian(std::uint64_t value, std::size_t bytes, std::string& out) {
  for (std::size_t i = 0; i < bytes; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
}

void put_packed(const std::string& text, std::string& out) {
  const std::size_t begin = out.size();
  const auto number = parse_integer(text);
  if (number && *number >= 0 && *number < 128) {
    out.push_back(static_cast<char>(*number));
  } else if (number) {
    out.push_back(static_cast<char>(0xf4));
    put_little_endian(static_cast<std::uint64_t>(*number), 8, out);
  } else if (text.size() < 64) {
    out.push_back(static_cast<char>(0x80 | text.size()));
    out += text;
  } else {
    out.push_back(static_cast<char>(0xf0));
    put_little_endian(text.size(), 4, out);
    out += text;
  }
  put_back_length(out.size() - begin, out);
}

// ---- ziplists ----------------------------------------------------------------------------------

std::string read_zipped(Input& in) {
  const std::uint8_t first = in.byte();
  if (first < 0x40) return std::string(in.take(first));
  if (first < 0x80) {
    return std::string(in.take(static_cast<std::size_t>(first & 63) << 8 | in.byte()));
  }
  switch (first) {
    case 0x80:
      return std::string(in.take(in.big_endian(4)));
    case 0xc0:
      return signed_number(in.little_endian(2), 2);
    case 0xd0:
      return signed_number(in.little_endian(4), 4);
    case 0xe0:
      return signed_number(in.little_endian(8), 8);
    case 0xf0:
      return signed_number(in.little_endian(3), 3);
    case 0xfe:
      return signed_number(in.little_endian(1), 1);
    default:
      break;
  }
  if (first > 0xf0 && first < 0xfe) return std::to_string((first & 15) - 1);
  in.fail();
  return {};
}

}  // namespace

std::optional<Strings> read_listpack(std::string_view block, Allowance& allowance) {
  constexpr std::size_t kHead = 6;
  Input in(block);
  if (in.little_endian(4) != block.size()) return std::nullopt;
  in.take(kHead - 4);  // how many there are, if they are few
  Strings strings;
  for (std::uint8_t first = in.byte(); first != kPackEnd; first = in.byte()) {
    std::size_t size = 0;
    strings.push_back(read_packed(first, in, size));
    in.take(back_length(size));
    if (!in.ok() || !allowance.take(strings.back().size())) return std::nullopt;
  }
  if (!in.at_end()) return std::nullopt;
  return strings;
}

std::string write_listpack(const Strings& strings) {
  std::string out(6, '\0');
  for (const std::string& text : strings) put_packed(text, out);
  out.push_back(static_cast<char>(kPackEnd));
  std::string head;
  put_little_endian(out.size(), 4, head);
  put_little_endian(std::min<std::size_t>(strings.size(), 0xffff), 2, head);
  return out.replace(0, head.size(), head);
}

std::optional<Strings> read_ziplist(std::string_view block, Allowance& allowance) {
  Input in(block);
  if (in.little_endian(4) != block.size()) return std::nullopt;
  in.take(6);  // where the last one is, and how many there are
  Strings strings;
  // Each begins with the length of the one before it.
  for (std::uint8_t previous = in.byte(); previous != kPackEnd; previous = in.byte()) {
    if (previous == 0xfe) in.take(4);
    strings.push_back(read_zipped(in));
    if (!in.ok() || !allowance.take(strings.back().size())) return std::nullopt;
  }
  if (!in.at_end()) return std::nullopt;
  return strings;
}

std::optional<Strings> read_intset(std::string_view block, Allowance& allowance) {
  Input in(block);
  const std::uint64_t bytes = in.little_endian(4);
  const std::uint64_t count = in.little_endian(4);
  if ((bytes != 2 && bytes != 4 && bytes != 8) || block.size() != 8 + bytes * count) {
    return std::nullopt;
  }
  Strings strings;
  for (std::uint64_t i = 0; i < count; ++i) {
    strings.push_back(signed_number(in.little_endian(bytes), bytes));
    if (!allowance.take(strings.back().size())) return std::nullopt;
  }
  return strings;
}

std::optional<Strings> read_zipmap(std::string_view block, Allowance& allowance) {
  Input in(block);
  in.byte();  // how many there are, if they are few
  Strings strings;
  for (std::uint8_t length = in.byte(); length != kPackEnd; length = in.byte()) {
    const bool value = strings.size() % 2 == 1;
    const std::uint64_t size = length == 0xfe ? in.little_endian(4) : length;
    const std::uint8_t unused = value ? in.byte() : 0;
    strings.emplace_back(in.take(size));
    in.take(unused);
    if (!in.ok() || !allowance.take(strings.back().size())) return std::nullopt;
  }
  if (!in.at_end() || strings.size() % 2 != 0) return std::nullopt;
  return strings;
}

}  // namespace synchrodb::rdb
