#include "engine/storage/file_scrub.h"

#include <memory>
#include <utility>

#include "engine/storage/format.h"
#include "engine/storage/sector_io.h"
#include "engine/storage/snapshot_file.h"

namespace synchrodb::storage {
namespace {

// ---- Hard state.

struct HardStateCopy {
  std::vector<std::uint64_t> sequences = {};  // by slot; 0: it is blank
  std::string damage = {};                    // empty: none
};

std::string damaged_slot(std::uint64_t slot) {
  return "is damaged at byte " + std::to_string(slot * kSector);
}

bool is_sound_slot(std::string_view sector, std::uint32_t copy, std::uint64_t slot) {
  const char* p = sector.data();
  return get<std::uint32_t>(p) == crc32c(0, p + 4, kSector - 4) &&
         get<std::uint64_t>(p + 8) == kHardStateMagic && get<std::uint32_t>(p + 16) == copy &&
         get<std::uint32_t>(p + 20) == slot;
}

Result<HardStateCopy> read_hard_state_copy(Disk& disk, std::uint32_t copy, const ScrubPace& pace) {
  Result<std::unique_ptr<File>> file = disk.open(kHardStateName[copy], Disk::Mode::kMustExist);
  if (!file && file.error().code == ErrorCode::kNotFound) return HardStateCopy{{}, "is missing"};
  if (!file) return file.error();
  SectorReader sectors(*file.value(), pace);
  HardStateCopy found;
  const std::uint64_t size = file.value()->size();
  for (std::uint64_t slot = 0; slot * kSector < size && found.damage.empty(); ++slot) {
    const std::string_view sector = sectors.at(slot);
    const bool blank = sector.find_first_not_of('\0') == std::string_view::npos;
    if (!blank && !is_sound_slot(sector, copy, slot)) {
      found.damage = damaged_slot(slot);
    } else {
      found.sequences.push_back(get<std::uint64_t>(sector.data() + 24));
    }
  }
  if (sectors.failure()) return *sectors.failure();
  return found;
}

// A change reaches one copy before the other. So each copy must hold what the other one held before
// the last write ended, and no more than that.
Result<> scrub_hard_state(Disk& disk, const ScrubPace& pace, std::vector<FileDamage>& damaged) {
  for (std::uint32_t copy = 0; copy < 2; ++copy) {
    const Result<HardStateCopy> other = read_hard_state_copy(disk, 1 - copy, pace);
    if (!other) return other.error();
    pace.await_write();
    Result<HardStateCopy> read = read_hard_state_copy(disk, copy, pace);
    if (!read) return read.error();
    HardStateCopy& own = read.value();
    const std::vector<std::uint64_t>& earlier = other.value().sequences;
    own.sequences.resize(earlier.size());
    for (std::size_t slot = 0; slot < earlier.size() && own.damage.empty(); ++slot) {
      if (own.sequences[slot] < earlier[slot]) own.damage = damaged_slot(slot);
    }
    if (!own.damage.empty()) damaged.push_back({kHardStateName[copy], own.damage});
  }
  return {};
}

// ---- Snapshots.

// A snapshot gets its name once it is whole and is never written again, and an open file outlasts
// its name. So whatever is found here is true.
Result<> read_whole_snapshot(Disk& disk, const std::string& name, const ScrubPace& pace) {
  pace.pause();
  Result<std::unique_ptr<File>> file = disk.open(name, Disk::Mode::kMustExist);
  if (!file) return file.error().code == ErrorCode::kNotFound ? Result<>() : file.error();
  const auto reader = SnapshotFileReader::open(std::move(file).value());
  if (!reader) return reader.error();
  for (std::uint64_t at = 0; at < reader.value()->size(); at += pace.turn_bytes) {
    if (at > 0) pace.pause();
    const Result<std::string> bytes = reader.value()->read(at, pace.turn_bytes);
    if (!bytes) return bytes.error();
  }
  return {};
}

Result<> scrub_snapshots(Disk& disk, const ScrubPace& pace, std::vector<FileDamage>& damaged) {
  const Result<std::vector<std::string>> names = disk.list();
  if (!names) return names.error();
  const std::size_t prefix = snapshot_name_prefix(GroupId{}).size();
  for (const std::string& name : names.value()) {
    // Like recovery, this ignores other files, such as an operator's copy of a snapshot.
    if (!name.starts_with("snapshot-") || !parse_hex_name(name, name.substr(0, prefix))) continue;
    const Result<> whole = read_whole_snapshot(disk, name, pace);
    if (whole) continue;
    if (whole.error().code != ErrorCode::kCorrupt) return whole.error();
    damaged.push_back({name, "is damaged (" + whole.error().message + ")"});
  }
  return {};
}

}  // namespace

std::string snapshot_name_prefix(GroupId group) {
  return "snapshot-" + segment_name(group.value).substr(4) + "-";
}

std::string_view SectorReader::at(std::uint64_t number) {
  if (number < first_ || number - first_ >= bytes_.size() / kSector) {
    pace_.pause();
    Result<std::string> read = file_.read(number * kSector, pace_.turn_bytes);
    // The fault may be that of a later sector, or may pass.
    if (!read) read = read_persistently(file_, number * kSector, kSector);
    if (!read && read.error().code != ErrorCode::kIo) failure_ = read.error();
    first_ = number;
    bytes_ = read ? std::move(read).value() : std::string();
    if (bytes_.size() < kSector) bytes_.assign(kSector, '\xee');
  }
  return std::string_view(bytes_).substr((number - first_) * kSector, kSector);
}

ScrubResult scrub_files(Disk& disk, const ScrubPace& pace) {
  ScrubResult damaged = scrub_log(disk, pace);
  if (!damaged) return damaged;
  if (Result<> r = scrub_hard_state(disk, pace, damaged.value()); !r) return r.error();
  if (Result<> r = scrub_snapshots(disk, pace, damaged.value()); !r) return r.error();
  return damaged;
}

}  // namespace synchrodb::storage
