// An RDB file to import, read in passes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cmd/cli/transfer/files.h"
#include "cmd/cli/transfer/progress.h"
#include "engine/rdb_file/file_reader.h"

namespace synchrodb::cli::transfer {

using Batch = std::vector<rdb_file::Key>;

class Snapshot {
 public:
  // Reads and checks the whole file, and throws if it is damaged. Then names each key that
  // SynchroDB cannot hold.
  Snapshot(Progress& progress, std::string name, std::unique_ptr<MappedFile> file);

  std::uint64_t keys() const { return keys_; }
  std::uint64_t keys_with_obstacles() const { return keys_with_obstacles_; }
  const std::vector<std::string>& libraries() const { return libraries_; }
  // In which the replication stream goes on.
  std::uint64_t stream_database() const { return stream_database_; }
  // For work on the values of its keys.
  const rdb_file::Pace& pace() const { return pace_; }

  // All keys, a few MiB at a time. `activity` is shown as progress.
  void for_batches(const std::string& activity, const std::function<void(Batch&)>& visit);

 private:
  rdb_file::Record next_record(rdb_file::FileReader& reader) const;
  void show(const std::string& activity, std::uint64_t keys, std::size_t position);
  void check_structure();
  void check_value(const rdb_file::Key& key) const;
  [[noreturn]] void refuse(const std::string& why) const;

  Progress& progress_;
  std::string name_;
  std::unique_ptr<MappedFile> file_;
  rdb_file::Pace pace_;
  std::uint64_t keys_ = 0;
  std::uint64_t keys_with_obstacles_ = 0;
  std::uint64_t stream_database_ = 0;
  std::vector<std::string> libraries_;
  std::vector<std::string> modules_;
};

// "-" is standard input. What is not a regular file is copied to a temporary one.
std::unique_ptr<MappedFile> open_rdb_file(const std::string& path, Progress& progress);

}  // namespace synchrodb::cli::transfer
