// A temporary file of keys and function libraries, for sources that give no RDB file. Unlike an RDB
// file it holds dumps of any dialect, and keys that cannot be imported.
//
//   spool  = { 0 code | 1 database name expiry dump | 2 database name obstacle }
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cmd/cli/transfer/files.h"
#include "cmd/cli/transfer/link.h"
#include "engine/rdb_file/file_reader.h"

namespace synchrodb::cli::transfer {

class Spool {
 public:
  void add_library(std::string_view code);
  void add_key(const KeyName& key, std::optional<std::int64_t> expiry_ms, std::string_view dump);
  void add_obstacle(const KeyName& key, std::string_view obstacle);
  std::unique_ptr<MappedFile> finish();

 private:
  void put(std::string_view text);

  TemporaryFile file_;
  std::string pending_;
};

// Removes the first record from the bytes of a spool.
rdb_file::Record take_spooled(std::string_view& spool, const rdb_file::Pace& pace);

}  // namespace synchrodb::cli::transfer
