// The RDB file that an export writes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/transfer/export/export.h"
#include "cmd/cli/transfer/files.h"
#include "cmd/cli/transfer/link.h"
#include "cmd/cli/transfer/progress.h"
#include "engine/placement/slot_map.h"
#include "engine/rdb_file/file_writer.h"
#include "net/client/administration.h"

namespace synchrodb::cli::transfer {

// The header field of a partial export. Its value says what the file lacks. Redis ignores it.
inline constexpr std::string_view kPartialProperty = "synchrodb-partial";

// Nothing of the file's name is touched before commit().
class ExportFile {
 public:
  ExportFile(const ExportOptions& options, Progress& progress);

  // Comes before all libraries and keys. `left_out` is ascending.
  void write_header(const std::vector<SlotRange>& left_out, bool of_one_moment);
  void add_library(const std::string& code);
  // A negative `expiry_ms` means none.
  void add_key(std::uint64_t database, const std::string& name, const Dump& dump,
               std::int64_t expiry_ms);
  void commit();

  std::uint64_t keys() const { return keys_; }
  std::uint64_t libraries() const { return libraries_; }
  std::uint64_t bytes() const { return file_.size(); }
  const std::vector<net::administration::Slots>& left_out() const { return left_out_; }
  // Empty if the file is whole.
  const std::string& shortfall() const { return shortfall_; }

 private:
  Progress& progress_;
  rdb_file::Pace pace_ = progress_.pace();
  OutputFile file_;
  rdb_file::FileWriter writer_;
  std::vector<net::administration::Slots> left_out_;
  std::string shortfall_;
  std::uint64_t keys_ = 0;
  std::uint64_t libraries_ = 0;
};

}  // namespace synchrodb::cli::transfer
