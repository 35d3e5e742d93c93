// A string of an RDB file. Passing over one costs nothing, however long or compressed it is.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "engine/rdb/input.h"

namespace synchrodb::rdb_file {

class StoredString {
 public:
  // Moves `in` behind the string, or fails it.
  explicit StoredString(rdb::Input& in);

  // After decompression; for a number, an upper bound.
  std::uint64_t size() const { return size_; }
  // A view into the file, or into this object. Nothing if the compression is malformed, or the
  // input's allowance is used up.
  std::optional<std::string_view> open();

 private:
  rdb::Allowance* allowance_;  // the input's; may be null
  std::string_view bytes_;
  std::uint64_t size_ = 0;
  bool plain_ = true;
  std::string decoded_;
};

// A copy of the next string. Fails `in` if that is malformed.
std::string read_string(rdb::Input& in);

// What `in` has consumed since `before` was copied from it; empty after a failure.
std::string_view consumed(rdb::Input before, rdb::Input in);

}  // namespace synchrodb::rdb_file
