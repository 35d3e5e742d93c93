#include "cmd/cli/transfer/export/export_file.h"

#include "cmd/cli/common/slot_lists.h"
#include "cmd/cli/transfer/failure.h"

namespace synchrodb::cli::transfer {

ExportFile::ExportFile(const ExportOptions& options, Progress& progress)
    : progress_(progress),
      file_(options.file, options.replace),
      writer_(
          [this](std::string_view bytes) {
            file_.append(bytes);
            pace_(bytes.size());
          },
          options.valkey ? rdb_file::Dialect::kValkey : rdb_file::Dialect::kRedis) {}

void ExportFile::write_header(const std::vector<SlotRange>& left_out, bool of_one_moment) {
  for (const auto [first, last] : left_out) left_out_.push_back({first, last});
  if (!left_out_.empty()) shortfall_ = "it lacks the slots " + slot_list_text(left_out_);
  if (!of_one_moment) {
    shortfall_ += shortfall_.empty() ? "" : ", and ";
    shortfall_ += "its keys may be of different moments";
  }
  if (!shortfall_.empty())
    writer_.add(rdb_file::Property{std::string(kPartialProperty), shortfall_});
}

void ExportFile::add_library(const std::string& code) {
  writer_.add(rdb_file::Library{code});
  ++libraries_;
}

void ExportFile::add_key(std::uint64_t database, const std::string& name, const Dump& dump,
                         std::int64_t expiry_ms) {
  pace_ = progress_.pace(dump.large.get());
  rdb_file::Key key = key_of_dump(database, name, dump, pace_);
  if (key.value.bytes.empty() || !rdb_file::FileWriter::can_write(key.value)) {
    throw Failure(rdb_file::describe_key(database, name) +
                  " has an encoding of a newer server; use that server's synchrodb-cli");
  }
  if (expiry_ms >= 0) key.expiry_ms = expiry_ms;
  writer_.add(key);
  pace_ = progress_.pace();
  ++keys_;
}

void ExportFile::commit() {
  writer_.finish();
  file_.commit();
}

}  // namespace synchrodb::cli::transfer
