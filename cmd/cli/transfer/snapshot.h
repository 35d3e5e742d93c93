// The data to import, in one or more files that are read in passes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/cli/transfer/files.h"
#include "cmd/cli/transfer/progress.h"
#include "engine/rdb_file/file_reader.h"

namespace synchrodb::cli::transfer {

using Batch = std::vector<rdb_file::Key>;

struct SnapshotFile {
  enum class Format : std::uint8_t { kRdb, kRdbAndCommands, kSpool };

  std::string name;  // for errors
  std::unique_ptr<MappedFile> mapped;
  Format format = Format::kRdb;
  // May change a record. Those for which it returns false are not part of the snapshot.
  std::function<bool(rdb_file::Record&)> keep = [](rdb_file::Record&) { return true; };
};

// The records of one file. Throws if the file is damaged.
class RecordReader {
 public:
  // `file` and `pace` must outlive the reader.
  RecordReader(const SnapshotFile& file, const rdb_file::Pace& pace);

  // Nothing at the end.
  std::optional<rdb_file::Record> next();
  // After the end.
  void check_checksum() const;
  std::size_t position() const;

 private:
  const SnapshotFile& file_;
  const rdb_file::Pace& pace_;
  rdb_file::FileReader rdb_;
  std::string_view spooled_;  // what is left of a spool
};

// The value of a property before the first key of an RDB file; empty if there is none.
std::string leading_property(const MappedFile& file, std::string_view name);

// Throws if the value of a key without an obstacle is damaged.
void check_value(const std::string& file, const rdb_file::Key& key, const rdb_file::Pace& pace);

class Snapshot {
 public:
  // Reads and checks all files, and throws if one is damaged. Then names each key that
  // SynchroDB cannot hold.
  Snapshot(Progress& progress, std::vector<SnapshotFile> files);
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;

  std::uint64_t keys() const { return keys_; }
  std::uint64_t keys_with_obstacles() const { return keys_with_obstacles_; }
  const std::vector<std::string>& libraries() const { return libraries_; }
  // For work on the values of its keys.
  const rdb_file::Pace& pace() const { return pace_; }

  // All keys, a few MiB at a time. `activity` is shown as progress.
  void for_batches(const std::string& activity, const std::function<void(Batch&)>& visit);

 private:
  void show(const std::string& activity, std::uint64_t keys, std::size_t position);
  void begin_file(const SnapshotFile& file);
  void check_structure(const SnapshotFile& file);

  Progress& progress_;
  std::vector<SnapshotFile> files_;
  std::uint64_t bytes_ = 0;
  const SnapshotFile* current_ = nullptr;
  std::uint64_t bytes_before_current_ = 0;
  rdb_file::Pace pace_;  // releases the pages of the current file
  std::uint64_t keys_ = 0;
  std::uint64_t keys_with_obstacles_ = 0;
  std::vector<std::string> libraries_;
  std::set<std::string> modules_;
};

// "-" is standard input. What is not a regular file is copied to a temporary one.
std::unique_ptr<MappedFile> open_file(const std::string& path, Progress& progress);

}  // namespace synchrodb::cli::transfer
