// Writes an RDB file, and the dumps that RESTORE takes.
//
// A file in Redis' dialect has the version of Redis 7.0, which Valkey loads too. If it has a hash
// whose fields expire, only Redis from 7.4 on does. Valkey loads its own dialect from 9.0 on.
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
  explicit FileWriter(std::function<void(std::string_view)> sink,
                      Dialect dialect = Dialect::kRedis);

  static bool can_write(const EncodedValue& value);

  void add(const Property& property);
  void add(const Library& library);
  // Needs can_write() of its value. No key may come twice.
  void add(const Key& key);
  void finish();

 private:
  void put(Opcode opcode) { pending_.push_back(static_cast<char>(opcode)); }
  void append(std::string_view bytes);
  void flush();

  std::function<void(std::string_view)> sink_;
  Dialect dialect_;
  std::string pending_;
  Checksum checksum_;
  std::optional<std::uint64_t> database_;
};

// A dump of a value without an obstacle. Every SynchroDB server reads it, unless it has fields that
// expire. A malformed value gives a dump that RESTORE refuses.
std::string restorable_dump(const EncodedValue& value, const Pace& pace);

// The dump of a stream without entries that has these groups.
std::string dump_of_groups(std::vector<StreamState::Group> groups);

}  // namespace synchrodb::rdb_file
