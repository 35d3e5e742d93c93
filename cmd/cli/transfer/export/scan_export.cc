#include "cmd/cli/transfer/export/scan_export.h"

#include <utility>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "cmd/cli/common/output.h"
#include "cmd/cli/transfer/large_key.h"
#include "engine/base/codec.h"
#include "engine/base/numbers.h"

namespace synchrodb::cli::transfer {
namespace {

constexpr std::int64_t kNoSuchKey = -2;  // as PEXPIRETIME answers
// A multiple of the size of a fingerprint.
constexpr std::size_t kChunkBytes = std::size_t{1} << 20;

std::uint64_t hash_of_dump(const Dump& dump, Progress& progress) {
  const rdb_file::Pace pace = progress.pace(dump.large.get());
  std::uint64_t hash = 0;
  for (std::size_t at = 0; at < dump.bytes().size(); at += kChunkBytes) {
    const std::string_view chunk = dump.bytes().substr(at, kChunkBytes);
    hash = XXH3_64bits_withSeed(chunk.data(), chunk.size(), hash);
    pace(chunk.size());
  }
  return hash;
}

std::uint64_t hash_of_key(std::uint64_t database, const std::string& name, std::int64_t expiry_ms,
                          std::uint64_t content) {
  const std::uint64_t facts[] = {database, static_cast<std::uint64_t>(expiry_ms), content};
  return XXH3_64bits_withSeed(name.data(), name.size(), XXH3_64bits(facts, sizeof facts));
}

}  // namespace

void ScanExport::copy_to(ExportFile& file) {
  libraries_ = cluster_.libraries();
  for (const std::string& code : libraries_) file.add_library(code);
  // To count the keys takes all groups.
  const std::string total =
      skipped_.empty() ? " of " + counted(cluster_.count_keys(), "key") : " keys";
  cluster_.scan(
      [&](std::uint64_t database, const std::vector<std::string>& names) {
        progress_.show("exporting: " + std::to_string(file.keys()) + total + ", " +
                       format_bytes(file.bytes()));
        scanned_ += names.size();
        read_page(database, names, &file);
      },
      skipped_);
}

bool ScanExport::is_of_one_moment() {
  progress_.show("checking that nothing was written meanwhile");
  if (skipped_.empty() && cluster_.count_keys() > scanned_) return false;
  if (cluster_.libraries() != libraries_) return false;
  cluster_.scan(
      [this](std::uint64_t database, const std::vector<std::string>& names) {
        read_page(database, names, nullptr);
      },
      skipped_);
  // The user of an export need not have the right to TIME.
  const std::string now_us = info_field(cluster_.info("server"), "server_time_usec");
  return sum_of_unexpired(parse_integer(now_us).value_or(0) / 1000) == 0;
}

void ScanExport::read_page(std::uint64_t database, std::span<const std::string> names,
                           ExportFile* file) {
  // A retry goes on behind the keys that are done.
  cluster_.retrying([&](Link& link) {
    link.select(database);
    const std::vector<std::int64_t> versions = read_versions(link, names);
    const bool dumps = file != nullptr || versions.empty();
    for (const std::string& name : names) {
      link.send({"PEXPIRETIME", name});
      if (dumps) link.send({"DUMP", name});
    }
    for (std::size_t i = 0; !names.empty(); ++i, names = names.subspan(1)) {
      const std::string& name = names.front();
      const std::int64_t expiry_ms = link.receive_integer();
      const std::optional<Dump> dump = dumps ? link.receive_dump() : std::nullopt;
      if ((dumps && !dump) || expiry_ms == kNoSuchKey || is_temporary_name(name)) continue;
      if (file != nullptr) file->add_key(database, name, *dump, expiry_ms);
      const std::uint64_t content = versions.empty() ? hash_of_dump(*dump, progress_)
                                                     : static_cast<std::uint64_t>(versions[i]);
      const std::uint64_t hash = hash_of_key(database, name, expiry_ms, content);
      record({expiry_ms, file != nullptr ? hash : 0 - hash});
    }
  });
}

std::vector<std::int64_t> ScanExport::read_versions(Link& link,
                                                    std::span<const std::string> names) {
  if (!has_versions_) return {};
  for (const std::string& name : names) link.send({"SYNCHRODB.VERSIONS", name});
  std::vector<std::int64_t> versions;
  for (std::size_t left = names.size(); left > 0; --left) {
    const Reply reply = link.receive();
    if (reply.has_error_code("NOPERM")) {
      has_versions_ = false;
    } else if (reply.has_elements() && reply.elements().size() == 1) {
      versions.push_back(reply.elements().front().number());
    } else {
      link.refused(reply);
    }
  }
  if (!has_versions_) versions.clear();
  return versions;
}

void ScanExport::record(const Fingerprint& fingerprint) {
  if (fingerprint.expiry_ms < 0) {
    sum_ += fingerprint.hash;
    return;
  }
  put_fixed64(static_cast<std::uint64_t>(fingerprint.expiry_ms), expiring_);
  put_fixed64(fingerprint.hash, expiring_);
  if (expiring_.size() < kChunkBytes) return;
  if (!expiring_file_) expiring_file_.emplace();
  expiring_file_->append(std::exchange(expiring_, {}));
}

std::uint64_t ScanExport::sum_of_unexpired(std::int64_t now_ms) {
  std::uint64_t sum = sum_;
  const auto add = [&sum, now_ms](const std::string& fingerprints) {
    for (ByteReader in(fingerprints); in.remaining() > 0;) {
      const auto expiry_ms = static_cast<std::int64_t>(in.fixed64());
      const std::uint64_t hash = in.fixed64();
      if (expiry_ms > now_ms) sum += hash;
    }
  };
  add(expiring_);
  for (std::uint64_t at = 0; expiring_file_ && at < expiring_file_->size(); at += kChunkBytes) {
    add(expiring_file_->read(at, kChunkBytes));
  }
  return sum;
}

}  // namespace synchrodb::cli::transfer
