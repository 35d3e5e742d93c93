#include "engine/rdb_file/stored_string.h"

#include "engine/rdb/allowance.h"

namespace synchrodb::rdb_file {

StoredString::StoredString(rdb::Input& in) : allowance_(in.allowance()) {
  constexpr std::uint8_t kInt8 = 0xc0;  // then the numbers of 16 and 32 bits
  constexpr std::uint8_t kCompressed = 0xc3;
  rdb::Input before = in;
  const std::uint8_t first = in.byte();
  if (first < kInt8) {
    in = before;
    bytes_ = in.take(in.length());
    size_ = bytes_.size();
    return;
  }
  if (first < kCompressed) {
    in.take(std::size_t{1} << (first - kInt8));
    size_ = std::string_view("-2147483648").size();
  } else if (first == kCompressed) {
    const std::uint64_t stored = in.length();
    size_ = in.length();
    in.take(stored);
    // LZF makes at most 264 bytes of three.
    if (size_ / 88 > stored) in.fail();
  } else {
    in.fail();
  }
  if (!in.ok()) size_ = 0;
  plain_ = false;
  bytes_ = consumed(before, in);
}

std::optional<std::string_view> StoredString::open() {
  if (plain_ && allowance_ != nullptr && !allowance_->take(bytes_.size())) return std::nullopt;
  if (plain_) return bytes_;
  const rdb::Step step = [] {};
  rdb::Allowance own(step);
  rdb::Input in(bytes_, allowance_ != nullptr ? allowance_ : &own);
  decoded_ = in.string();
  if (!in.ok()) return std::nullopt;
  return decoded_;
}

std::string read_string(rdb::Input& in) {
  StoredString stored(in);
  const std::optional<std::string_view> text = stored.open();
  if (!text) in.fail();
  return std::string(text.value_or(""));
}

std::string_view consumed(rdb::Input before, rdb::Input in) {
  if (!in.ok()) return {};
  return {before.take(0).data(), in.take(0).data()};
}

}  // namespace synchrodb::rdb_file
