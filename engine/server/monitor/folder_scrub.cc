#include "engine/server/monitor/folder_scrub.h"

#include <algorithm>
#include <utility>

#include "engine/server/folder/data_directory.h"
#include "engine/server/folder/folder_id.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {
namespace {

// The pause leaves the disk and the core to the log in between.
constexpr Duration kBetweenFileTurns = milliseconds(1);
// An idle node notices a disk that hangs only by this read.
constexpr Duration kLongestFileTurn = seconds(5);
constexpr std::size_t kMostDamagedFilesReported = 100;

bool shows_damage(const Error& error) {
  return error.code == ErrorCode::kCorrupt || error.code == ErrorCode::kNotFound ||
         error.code == ErrorCode::kUnsupported;
}

}  // namespace

void FolderReport::put(std::string& out) const {
  put_varint(running ? 1 : 0, out);
  put_string(unchecked, out);
  put_varint(damaged.size(), out);
  for (const Comparison::DamagedFile& file : damaged) {
    put_string(file.name, out);
    put_string(file.what, out);
  }
}

FolderReport FolderReport::read(ByteReader& in) {
  FolderReport report{in.varint() != 0, std::string(in.string())};
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left)
    report.damaged.push_back({std::string(in.string()), std::string(in.string())});
  return report;
}

FolderScrub::FolderScrub(const ServerParts& parts, DataFolder folder)
    : parts_(parts), folder_(std::move(folder)) {}

void FolderScrub::begin() {
  if (report_.running || parts_.options().node.persistence == Persistence::kNone) return;
  report_ = {.running = true};
  last_turn_ = parts_.host.now();
  parts_.host.fibers().spawn("file scrub", [this] { run(); });
}

FolderReport FolderScrub::report() const {
  if (!report_.running || parts_.host.now() - last_turn_ < kLongestFileTurn) return report_;
  return {.unchecked = "has a disk that hangs"};
}

void FolderScrub::run() {
  const storage::ScrubResult found = find_damage();
  report_ = {};
  if (!found) {
    report_.unchecked = "cannot read its files: " + found.error().message;
    return;
  }
  for (const storage::FileDamage& file : found.value()) {
    parts_.host.log(LogLevel::kError, "verify", "a file is damaged",
                    {{"file", file.name}, {"why", "it " + file.what}});
    if (report_.damaged.size() < kMostDamagedFilesReported)
      report_.damaged.push_back({file.name, file.what});
  }
}

storage::ScrubPace FolderScrub::pace() {
  const auto pause = [this] {
    last_turn_ = parts_.host.now();
    parts_.host.sleep(kBetweenFileTurns);
  };
  const auto await_write = [this] {
    const Instant began = parts_.host.now();
    do {
      parts_.host.sleep(kBetweenFileTurns);
    } while (parts_.node.writer()->busy_for(parts_.host.now()) >= parts_.host.now() - began);
  };
  return {.pause = pause, .await_write = await_write};
}

storage::ScrubResult FolderScrub::find_damage() {
  storage::ScrubResult damaged = storage::scrub_files(folder_.storage, pace());
  if (!damaged) return damaged;
  find_missing_snapshots(damaged.value());
  if (const Result<> read = check_identity_files(damaged.value()); !read) return read.error();
  return damaged;
}

// Both files are only ever replaced by a rename, so a reader sees a whole one.
Result<> FolderScrub::check_identity_files(std::vector<storage::FileDamage>& damaged) const {
  const Result<NodeIdentity> identity =
      read_identity(folder_.identity, folder_.name, folder_.architecture);
  if (!identity && !shows_damage(identity.error())) return identity.error();
  if (!identity || identity.value().node != parts_.identity.node) {
    const bool missing = !identity && identity.error().code == ErrorCode::kNotFound;
    damaged.push_back({std::string(kIdentityName), missing ? "is missing" : "is damaged"});
  }
  const Result<std::string> id = read_folder_id(folder_.identity, folder_.name);
  if (!id && !shows_damage(id.error())) return id.error();
  if (!id || id.value() != parts_.identity.folder)
    damaged.push_back({"folder-id", id && id.value().empty() ? "is missing" : "is damaged"});
  return {};
}

// Only the storage knows which snapshots there must be.
void FolderScrub::find_missing_snapshots(std::vector<storage::FileDamage>& damaged) {
  for (Replica* replica : std::vector(parts_.node.replicas())) {
    const std::string prefix = storage::snapshot_name_prefix(replica->group());
    const auto is_its = [&](const storage::FileDamage& file) {
      return file.name.starts_with(prefix);
    };
    if (!replica->snapshot_index() || std::ranges::any_of(damaged, is_its)) continue;
    last_turn_ = parts_.host.now();
    const auto opened = replica->open_snapshot();
    if (!opened && opened.error().code == ErrorCode::kCorrupt)
      damaged.push_back({prefix + "*", "is missing or unreadable"});
  }
}

}  // namespace synchrodb
