// What of the unsynced writes and names survives: crashes and failed syncs.
#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <numeric>
#include <ranges>
#include <set>
#include <tuple>

#include "base/assert.h"
#include "sim/machine/disk/sim_disk.h"

namespace synchrodb::sim {

// ---- Syncs.

void SimDisk::make_durable(const Scope& scope) {
  for (Wound& wound : wounds_) {
    if (scope.has_file(*wound.inode) && wound.write < scope.before_write) wound.durable = true;
  }
  const auto covered = [&](const Undo& undo) {
    return undo.doom == Doom::kNone && scope.has(undo);
  };
  if (std::all_of(undo_.begin(), undo_.end(), covered)) {
    undo_.clear();
    return;
  }
  // A doomed block that was written again is durable with the whole of its content.
  const auto block_of = [&](const Undo& undo) {
    return SectorKey{undo.inode->number(), undo.sector / sectors_per_block};
  };
  std::set<SectorKey> written;
  for (const Undo& undo : undo_) {
    if (covered(undo) && !undo.size_only) written.insert(block_of(undo));
  }
  std::erase_if(undo_, [&](const Undo& undo) {
    return covered(undo) || (undo.doom != Doom::kNone && written.contains(block_of(undo)));
  });
}

void SimDisk::doom(const Scope& scope, Doom how) {
  for (Undo& undo : undo_) {
    if (undo.doom == Doom::kNone && scope.has(undo)) undo.doom = how;
  }
}

void SimDisk::revert_now(const Scope& scope) {
  // Sectors written since the sync began keep their content, which is dirty still.
  std::set<SectorKey> newer;
  for (const Undo& undo : undo_) {
    if (undo.write >= scope.before_write) newer.emplace(undo.inode->number(), undo.sector);
  }
  const auto covered = [&](const Undo& undo) { return !undo.size_only && scope.has(undo); };
  for (const Undo& undo : std::views::reverse(undo_)) {
    if (covered(undo) && !newer.contains({undo.inode->number(), undo.sector}))
      undo.inode->set_sector(undo.sector, undo.old_bytes);
  }
  std::erase_if(undo_, covered);
}

// ---- Crashes.

CrashReport SimDisk::crash(std::optional<CrashMode> mode, std::uint32_t tear) {
  SYNCHRODB_ASSERT(tear == 512 || tear == 4096, "a tear is at 512 or 4,096 bytes");
  attached_ = false;
  if (!mode) mode = static_cast<CrashMode>(crashes_.uniform(3));
  CrashReport report = lose_writes(*mode, tear);
  report.lost_names = lose_names(*mode);
  undo_.clear();
  settle_wounds_after_crash();
  forget_lost_files();
  stalled_until_ = stalled_operations_end_ = kernel_.now();
  feed(0, report.lost * 4096 + report.lost_names);
  last_crash_ = report;
  return report;
}

DiskImage SimDisk::image_after_crash(RandomStream& random) const {
  Names names = durable_names_;
  const std::uint64_t kept = random.below(name_changes_.size() + 1);
  for (std::size_t i = 0; i < kept; ++i) name_changes_[i].apply_to(names);
  DiskImage image;
  for (const auto& [name, inode] : names) image.add(name, bytes_after_crash(*inode, random));
  return image;
}

std::string SimDisk::bytes_after_crash(const Inode& inode, RandomStream& random) const {
  std::string bytes(inode.size(), '\0');
  inode.read(0, bytes.data(), bytes.size());
  const bool tears = random.chance(1, 2);  // otherwise all is lost
  std::uint64_t size = inode.size();
  std::set<std::uint64_t> survived;
  for (auto undo = undo_.rbegin(); undo != undo_.rend(); ++undo) {
    if (undo->inode.get() != &inode) continue;
    if (!tears && undo->doom == Doom::kNone) size = undo->old_size;
    if (undo->size_only) continue;
    if (tears && undo->doom == Doom::kNone && random.chance(1, 2)) survived.insert(undo->sector);
    if (survived.contains(undo->sector)) continue;
    bytes.resize(std::max(bytes.size(), (undo->sector + 1) * kSectorBytes));
    bytes.replace(undo->sector * kSectorBytes, kSectorBytes, undo->old_bytes.data(), kSectorBytes);
  }
  bytes.resize(size);
  return bytes;
}

void SimDisk::detach() {
  attached_ = false;
}

void SimDisk::boot() {
  attached_ = true;
  write_failed_ = false;
  most_bytes_used_.reset();
  ++incarnation_;
}

void SimDisk::wipe() {
  SYNCHRODB_ASSERT(!attached_, "a disk is wiped while its process is down");
  names_.clear();
  durable_names_.clear();
  name_changes_.clear();
  undo_.clear();
  wounds_.clear();
}

void SimDisk::restore(DiskImage& image) {
  wipe();
  const Result<std::vector<std::string>> names = image.list();
  for (const std::string& name : names.value()) {
    const std::unique_ptr<File> file = image.open(name, Mode::kMustExist).value();
    auto inode = std::make_shared<Inode>(blocks_, next_inode_++);
    inode->set_size(file->size());
    inode->write(0, file->read(0, file->size()).value());
    names_.emplace(name, std::move(inode));
  }
  durable_names_ = names_;
}

std::vector<bool> SimDisk::survivors(CrashMode mode, std::uint32_t tear) {
  switch (mode) {
    case CrashMode::kLoseAll:
      return std::vector<bool>(undo_.size(), false);
    case CrashMode::kKeepPrefix: {
      if (!writes_back_files_apart) return surviving_prefix(tear);
      // A loss of power that takes no write shows little that a kill does not, so it is rare.
      std::vector<bool> survives = surviving_prefix_of_each_file(tear);
      return std::ranges::contains(survives, false) ? survives
                                                    : surviving_prefix_of_each_file(tear);
    }
    case CrashMode::kKeepSubset:
      break;
  }
  return surviving_subset(tear);
}

std::vector<bool> SimDisk::surviving_prefix(std::uint32_t tear) {
  std::vector<bool> survives(undo_.size(), false);
  auto kept = static_cast<std::size_t>(crashes_.uniform(undo_.size() + 1));
  const auto same_block = [&](const Undo& a, const Undo& b) {
    return a.inode == b.inode && a.write == b.write && !a.size_only && !b.size_only &&
           a.sector * kSectorBytes / tear == b.sector * kSectorBytes / tear;
  };
  while (kept > 0 && kept < undo_.size() && same_block(undo_[kept - 1], undo_[kept])) --kept;
  for (std::size_t i = 0; i < kept; ++i) survives[i] = undo_[i].doom == Doom::kNone;
  return survives;
}

// Nothing, all, and some of a file's writes are equally likely.
std::vector<bool> SimDisk::surviving_prefix_of_each_file(std::uint32_t tear) {
  std::map<std::uint64_t, std::vector<std::size_t>> files;  // the positions in undo_, by inode
  for (std::size_t i = 0; i < undo_.size(); ++i) files[undo_[i].inode->number()].push_back(i);
  const auto unit_of = [&](std::size_t i) {
    return std::tuple(undo_[i].write, undo_[i].size_only, undo_[i].sector * kSectorBytes / tear);
  };
  std::vector<bool> survives(undo_.size(), false);
  for (const auto& [number, own] : files) {
    const std::array<std::size_t, 3> choices{0, own.size(), crashes_.uniform(own.size() + 1)};
    std::size_t kept = choices.at(crashes_.uniform(choices.size()));
    while (kept > 0 && kept < own.size() && unit_of(own[kept - 1]) == unit_of(own[kept])) --kept;
    for (std::size_t i = 0; i < kept; ++i) survives[own[i]] = undo_[own[i]].doom == Doom::kNone;
  }
  return survives;
}

std::vector<bool> SimDisk::surviving_subset(std::uint32_t tear) {
  // Each unit went to the disk after some number of its writes, none and all included.
  struct Unit {
    std::size_t writes = 0;
    std::size_t seen = 0;
    std::size_t kept = 0;
    std::uint64_t last_write = 0;
    bool drawn = false;
  };
  std::map<SectorKey, Unit> units;
  constexpr std::uint64_t kSizeUnit = ~std::uint64_t{0};
  const auto unit_of = [&](const Undo& undo) -> Unit& {
    return units[{undo.inode->number(),
                  undo.size_only ? kSizeUnit : undo.sector * kSectorBytes / tear}];
  };
  for (const Undo& undo : undo_) {
    Unit& unit = unit_of(undo);
    if (undo.doom == Doom::kNone && undo.write != std::exchange(unit.last_write, undo.write)) {
      ++unit.writes;
    }
  }
  for (auto& [key, unit] : units) unit.last_write = 0;
  std::vector<bool> survives(undo_.size(), false);
  for (std::size_t i = 0; i < undo_.size(); ++i) {
    if (undo_[i].doom != Doom::kNone) continue;
    Unit& unit = unit_of(undo_[i]);
    if (!std::exchange(unit.drawn, true)) {
      unit.kept = static_cast<std::size_t>(crashes_.uniform(unit.writes + 1));
    }
    if (undo_[i].write != std::exchange(unit.last_write, undo_[i].write)) ++unit.seen;
    survives[i] = unit.seen <= unit.kept;
  }
  return survives;
}

CrashReport SimDisk::lose_writes(CrashMode mode, std::uint32_t tear) {
  CrashReport report;
  report.unsynced = undo_.size();
  if (undo_.empty()) return report;
  const std::vector<bool> survives = survivors(mode, tear);
  std::set<SectorKey> rewritten;              // a later write of the sector survived
  std::map<std::uint64_t, unsigned> fates;    // of each write: 1 survived, 2 lost, 3 torn
  std::map<std::uint64_t, unsigned> sectors;  // of each write
  bool changed = false;
  bool lied = false;
  for (std::size_t i = undo_.size(); i-- > 0;) {
    const Undo& undo = undo_[i];
    if (undo.size_only) continue;
    ++sectors[undo.write];
    const SectorKey key{undo.inode->number(), undo.sector};
    if (survives[i]) {
      rewritten.insert(key);
      fates[undo.write] |= 1;
    } else if (rewritten.count(key) == 0) {
      const SectorBytes written = undo.inode->sector(undo.sector);
      changed = changed || written != undo.old_bytes;
      report.changed_bytes[key.first] +=
          std::transform_reduce(written.begin(), written.end(), undo.old_bytes.begin(),
                                std::uint64_t{0}, std::plus{}, std::not_equal_to{});
      lied = lied || undo.doom == Doom::kLyingSync;
      undo.inode->set_sector(undo.sector, undo.old_bytes);
      fates[undo.write] |= 2;
      ++report.lost;
    }
  }
  settle_sizes(mode, survives);
  bool divisible = false;
  for (const auto& [write, count] : sectors) divisible = divisible || count > 1;
  for (const auto& [write, fate] : fates) report.torn_writes += fate == 3 ? 1 : 0;
  counters_.offer(FaultKind::kLostWrites);
  if (report.lost > 0) counters_.apply(FaultKind::kLostWrites);
  if (changed) counters_.strike(FaultKind::kLostWrites);
  if (lied) counters_.strike(FaultKind::kLyingSync);
  if (divisible) counters_.offer(FaultKind::kTornWrite);
  if (report.torn_writes > 0) counters_.apply_and_strike(FaultKind::kTornWrite);
  return report;
}

// A file's size is that after the last change that survived; in a subset, that after any.
void SimDisk::settle_sizes(CrashMode mode, const std::vector<bool>& survives) {
  struct Sizes {
    std::shared_ptr<Inode> inode;
    std::vector<std::uint64_t> after;  // size before the first change, then after each
    std::size_t surviving = 0;         // how many changes came before the first lost one
    bool lost = false;
  };
  std::map<std::uint64_t, Sizes> files;
  for (std::size_t i = 0; i < undo_.size(); ++i) {
    if (undo_[i].doom != Doom::kNone) continue;
    Sizes& sizes = files[undo_[i].inode->number()];
    sizes.inode = undo_[i].inode;
    sizes.after.push_back(undo_[i].old_size);
    sizes.lost = sizes.lost || !survives[i];
    if (!sizes.lost) sizes.surviving = sizes.after.size();
  }
  for (auto& [number, sizes] : files) {
    sizes.after.push_back(sizes.inode->size());
    std::size_t chosen = sizes.surviving;
    if (mode == CrashMode::kKeepSubset) {
      chosen = static_cast<std::size_t>(crashes_.uniform(sizes.after.size()));
    }
    sizes.inode->set_size(sizes.after[chosen]);
  }
}

std::size_t SimDisk::lose_names(CrashMode mode) {
  std::size_t lost = 0;
  if (!name_changes_.empty()) {
    // Directories are journaled: what survives is a prefix.
    const std::size_t kept =
        mode == CrashMode::kLoseAll
            ? 0
            : static_cast<std::size_t>(crashes_.uniform(name_changes_.size() + 1));
    for (std::size_t i = 0; i < kept; ++i) name_changes_[i].apply_to(durable_names_);
    durable_name_changes_ += kept;
    lost = name_changes_.size() - kept;
    counters_.offer(FaultKind::kLostRename);
    if (lost > 0) counters_.apply_and_strike(FaultKind::kLostRename);
  }
  name_changes_.clear();
  names_ = durable_names_;
  return lost;
}

bool SimDisk::alive(const Inode& inode) const {
  const auto is_it = [&](const auto& entry) { return entry.second.get() == &inode; };
  return std::any_of(names_.begin(), names_.end(), is_it) ||
         std::any_of(durable_names_.begin(), durable_names_.end(), is_it);
}

void SimDisk::forget_lost_files() {
  if (undo_.empty() && wounds_.empty()) return;
  std::vector<std::uint64_t> living;
  for (const Names* names : {&names_, &durable_names_}) {
    for (const auto& [name, inode] : *names) living.push_back(inode->number());
  }
  std::ranges::sort(living);
  const auto is_lost = [&](const auto& each) {
    return !std::ranges::binary_search(living, each.inode->number());
  };
  std::erase_if(undo_, is_lost);
  std::erase_if(wounds_, is_lost);
}

}  // namespace synchrodb::sim
