// Compact byte codec of requests, replies and snapshots: LEB128 varints, length-prefixed strings.
// The reader is bounded and never trusts a count or a length.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace synchrodb {

// `Out` is a string, or appends as one does.
template <class Out>
void put_varint(std::uint64_t value, Out& out) {
  while (value >= 0x80) {
    out.push_back(static_cast<char>(value | 0x80));
    value >>= 7;
  }
  out.push_back(static_cast<char>(value));
}

inline void put_signed(std::int64_t value, std::string& out) {
  const auto bits = static_cast<std::uint64_t>(value);
  put_varint((bits << 1) ^ (value < 0 ? ~std::uint64_t{0} : 0), out);
}

inline void put_fixed64(std::uint64_t value, std::string& out) {
  for (int i = 0; i < 8; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
}

template <class Out>
void put_string(std::string_view bytes, Out& out) {
  put_varint(bytes.size(), out);
  out.append(bytes);
}

// Reads from the front of a byte range. After the first failure every further read fails too, so
// that a caller may check ok() once, before it acts on what it read.
class ByteReader {
 public:
  explicit ByteReader(std::string_view bytes) : rest_(bytes) {}

  bool ok() const { return ok_; }
  bool at_end() const { return rest_.empty(); }
  std::size_t remaining() const { return rest_.size(); }
  void fail() {
    ok_ = false;
    rest_ = {};
  }

  std::uint8_t byte() {
    if (rest_.empty()) {
      fail();
      return 0;
    }
    const auto value = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    return value;
  }

  // Only the shortest form of a number is accepted, so that equal meanings have equal bytes.
  std::uint64_t varint() {
    const bool one_byte = !rest_.empty() && (rest_.front() & 0x80) == 0;
    return one_byte ? byte() : long_varint();
  }

  std::int64_t signed_varint() {
    const std::uint64_t bits = varint();
    return static_cast<std::int64_t>((bits >> 1) ^ (~(bits & 1) + 1));
  }

  std::uint64_t fixed64() {
    if (rest_.size() < 8) {
      fail();
      return 0;
    }
    std::uint64_t value = 0;
    for (int i = 7; i >= 0; --i) {
      value = value << 8 | static_cast<std::uint8_t>(rest_[static_cast<std::size_t>(i)]);
    }
    rest_.remove_prefix(8);
    return value;
  }

  // A view into the input: it lives as long as the input does.
  std::string_view string() {
    const std::uint64_t size = varint();
    if (size > rest_.size()) {
      fail();
      return {};
    }
    const std::string_view value = rest_.substr(0, static_cast<std::size_t>(size));
    rest_.remove_prefix(value.size());
    return value;
  }

  // How many items follow; each takes `bytes_each` at least, so a count is bounded by what is
  // there.
  std::size_t count(std::size_t bytes_each = 1) {
    const std::uint64_t items = varint();
    if (items > rest_.size() / bytes_each) {
      fail();
      return 0;
    }
    return static_cast<std::size_t>(items);
  }

 private:
  // Out of line, so that the usual case above is small enough to be inlined.
  [[gnu::noinline]] std::uint64_t long_varint() {
    std::uint64_t value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      const std::uint8_t b = byte();
      value |= static_cast<std::uint64_t>(b & 0x7f) << shift;
      if ((b & 0x80) == 0) {
        if ((shift > 0 && b == 0) || (shift == 63 && b > 1)) fail();
        return ok_ ? value : 0;
      }
    }
    fail();
    return 0;
  }

  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace synchrodb
