// Writes an RDB file that Redis loads from 7.0 on, and the dumps that RESTORE takes.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/rdb_file/checksum.h"
#include "engine/rdb_file/encoded_value.h"
#include "engine/rdb_file/file_reader.h"
#include "engine/rdb_file/stream_state.h"

namespace synchrodb::rdb_file {

class FileWriter {
 public:
  // `sink` gets the file in pieces of at most a few MiB.
  explicit FileWriter(std::function<void(std::string_view)> sink);

  void add(const Library& library);
  // The value must be in a form of Redis 7.0. No key may come twice.
  void add(const Key& key);
  void finish();

 private:
  void put(Opcode opcode) { pending_.push_back(static_cast<char>(opcode)); }
  void flush();

  std::function<void(std::string_view)> sink_;
  std::string pending_;
  Checksum checksum_;
  std::optional<std::uint64_t> database_;
};

// A dump that every SynchroDB server reads, of a value without an obstacle. A malformed value gives
// a dump that RESTORE refuses.
std::string restorable_dump(const EncodedValue& value, const Pace& pace);

// The dump of a stream without entries that has these groups.
std::string dump_of_groups(std::vector<StreamState::Group> groups);

}  // namespace synchrodb::rdb_file
