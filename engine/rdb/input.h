// Reads the numbers and strings of Redis' dumps (RDB). Hostile bytes are answered with a failure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "engine/rdb/allowance.h"

namespace synchrodb::rdb {

class Input {
 public:
  // `allowance`: for string(), which has to have one.
  explicit Input(std::string_view bytes, Allowance* allowance = nullptr)
      : rest_(bytes), allowance_(allowance) {}

  // After the first failure every further read fails, too.
  bool ok() const { return ok_; }
  bool at_end() const { return rest_.empty(); }
  void fail() {
    ok_ = false;
    rest_ = {};
  }

  // Null: reading is neither bounded in total nor counted.
  Allowance* allowance() const { return allowance_; }
  void step() const {
    if (allowance_ != nullptr) allowance_->step();
  }

  std::string_view take(std::size_t size);
  std::uint8_t byte();
  std::uint64_t little_endian(std::size_t bytes);
  std::uint64_t big_endian(std::size_t bytes);

  std::uint64_t length();
  // How many items follow, each of a byte at least.
  std::size_t count();
  // Plain, a number, or compressed.
  std::string string();

 private:
  std::uint64_t length(bool& special);
  std::string decompressed();

  std::string_view rest_;
  Allowance* allowance_;
  bool ok_ = true;
};

}  // namespace synchrodb::rdb
