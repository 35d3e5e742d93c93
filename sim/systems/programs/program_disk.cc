#include "sim/systems/programs/program_disk.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <ranges>
#include <utility>

#include "base/assert.h"
#include "base/format.h"
#include "base/text.h"
#include "sim/core/plan/options.h"
#include "sim/core/support/script_error.h"
#include "sim/systems/programs/launch_files.h"

namespace synchrodb::sim {
namespace {

using FrameKind = Frame::Kind;

constexpr std::size_t kMaxListedBytes = 1 << 20;
constexpr std::size_t kMaxDirtySectors = (64 << 20) / kSectorBytes;
// Linux writes dirty pages back after this time, and ext4 commits its journal after the second.
constexpr Duration kWriteBackInterval = seconds(30);
constexpr Duration kCommitInterval = seconds(5);
constexpr std::size_t kMostLossesNamed = 8;

// Switches a disk's faults off while it lives.
class WithoutFaults {
 public:
  explicit WithoutFaults(SimDisk& disk) : disk_(disk), options_(std::exchange(disk.options(), {})) {
    disk.options().capacity = ~std::uint64_t{0};
  }
  ~WithoutFaults() { disk_.options() = options_; }
  WithoutFaults(const WithoutFaults&) = delete;
  WithoutFaults& operator=(const WithoutFaults&) = delete;

 private:
  SimDisk& disk_;
  DiskOptions options_;
};

Frame creation_of(const Launch::File& file, FileId id, const std::string& entry) {
  if (S_ISLNK(file.mode))
    return {FrameKind::kCreate, id, file.mode, entry + '\0' + file.contents.value_or("")};
  return {FrameKind::kCreate, id, (file.contents ? S_IFREG : S_IFDIR) | (file.mode & 07777),
          entry + '\0'};
}

[[noreturn]] void refuse_path(const std::string& path) {
  throw ScriptError("files: the folder of " + path + " must come before it");
}

std::uint64_t free_bytes(SimDisk& disk) {
  return disk.options().capacity - std::min(disk.bytes_used(), disk.options().capacity);
}

}  // namespace

ProgramDisk::ProgramDisk(const Kernel& kernel, SimDisk& disk, const Plan& plan)
    : kernel_(kernel), disk_(disk), is_ext4_(option_value(plan, "ext4-defaults") != 0) {
  disk_.writes_back_files_apart = true;
  disk_.sectors_per_block = 8;  // the 4 KiB of ext4 and XFS
}

// Programs rely on a journaling file system, so only the fault torn-write leaves holes.
CrashMode ProgramDisk::draw_crash_mode(Stream& random) {
  return random.chance(1, 3) ? CrashMode::kLoseAll : CrashMode::kKeepPrefix;
}

// ---- A machine's start.

Frames ProgramDisk::mount(const std::vector<Launch::File>& files) {
  const WithoutFaults without_faults(disk_);
  SYNCHRODB_ASSERT(journal_.empty() || journal_.back().number == disk_.name_changes(),
                   "a program's disk hears of each loss of power");
  last_write_back_ = kernel_.now();
  open_.clear();
  for (const auto& [id, metadata] : tree_.files()) {
    if (S_ISREG(metadata.mode))
      open_[id] = disk_.open(std::to_string(id), Disk::Mode::kMustExist).value();
  }
  for (const Launch::File& file : files) install(file);
  if (!files.empty()) static_cast<void>(disk_.sync_directory());

  Frames frames{{FrameKind::kDisk, next_id_}};
  std::set<FileId> restored;
  tree_.walk(kRootFolder, "", [&](const std::string&, const std::string& entry, FileId id) {
    const FileTree::Metadata& metadata = *tree_.metadata(id);
    frames.push_back({FrameKind::kCreate, id, metadata.mode, entry + '\0' + metadata.link_target});
    if (!restored.insert(id).second) return;
    if (changed_at_.contains(id)) frames.push_back({FrameKind::kChangedAt, id, changed_at_[id]});
    if (S_ISREG(metadata.mode)) restore_contents(id, frames);
  });
  for (const auto& [id, metadata] : tree_.files()) {
    for (const auto& [name, value] : metadata.attributes)
      frames.push_back({FrameKind::kAttribute, id, 0, std::string(name).append(1, '\0') + value});
  }
  return frames;
}

void ProgramDisk::install(const Launch::File& file) {
  FileId folder = kRootFolder;
  std::string name = file.path;
  for (std::size_t slash = 0; (slash = name.find('/')) != std::string::npos;) {
    folder = tree_.find(entry_in(folder, name.substr(0, slash)));
    if (folder == 0) refuse_path(file.path);
    name.erase(0, slash + 1);
  }
  const std::string entry = entry_in(folder, name);
  if (file.removed) return remove_all(entry);
  if (tree_.find(entry) == 0) change_tree(creation_of(file, next_id_, entry));
  const FileId id = tree_.find(entry);
  if (!open_.contains(id) || !file.contents) return;
  if (open_.at(id)->size() > 0) static_cast<void>(open_.at(id)->truncate(0));
  static_cast<void>(open_.at(id)->sync());
  disk_.preload(std::to_string(id), *file.contents);
}

void ProgramDisk::remove_all(const std::string& entry) {
  std::vector<std::string> entries{entry};
  tree_.walk(tree_.find(entry), "",
             [&](const std::string&, const std::string& held, FileId) { entries.push_back(held); });
  for (const std::string& each : std::views::reverse(entries))
    change_tree({FrameKind::kRemove, 0, 0, each});
}

std::vector<ProgramDisk::Listed> ProgramDisk::list() const {
  std::vector<Listed> listed;
  tree_.walk(kRootFolder, "", [&](const std::string& path, const std::string&, FileId id) {
    const std::uint32_t mode = tree_.metadata(id)->mode;
    if (S_ISDIR(mode)) listed.push_back({{path, std::nullopt, mode & ALLPERMS}});
    if (!S_ISREG(mode)) return;
    const Inode& inode = *inode_of(id);
    std::string contents(inode.size() <= kMaxListedBytes ? inode.size() : 0, '\0');
    inode.read(0, contents.data(), contents.size());
    listed.push_back({{path, std::move(contents), mode & ALLPERMS}, inode.size()});
  });
  return listed;
}

// Holes stay holes: a preallocated log is mostly one.
void ProgramDisk::restore_contents(FileId id, Frames& frames) const {
  const Inode& inode = *inode_of(id);
  const auto is_written = [&](std::uint64_t at) {
    return at < inode.size() && inode.has_block_of(at / kSectorBytes);
  };
  for (std::uint64_t at = 0; at < inode.size(); at += BlockPool::kBlockBytes) {
    const std::uint64_t begin = at;
    while (is_written(at)) at += BlockPool::kBlockBytes;
    if (at == begin) continue;
    frames.push_back({FrameKind::kStored, id, static_cast<std::int64_t>(begin),
                      open_.at(id)->read(begin, at - begin).value()});
  }
  frames.push_back({FrameKind::kTruncated, id, static_cast<std::int64_t>(inode.size())});
}

// ---- Changes that have happened.

void ProgramDisk::record(const Frame& frame) {
  const WithoutFaults without_faults(disk_);
  if (frame.kind <= FrameKind::kAttribute) return change_tree(frame);
  if (tree_.metadata(frame.id) == nullptr) return;  // the file has no name any more
  if (frame.kind == FrameKind::kChangedAt) {
    changed_at_[frame.id] = frame.number;
  } else if (frame.kind == FrameKind::kPreloaded) {
    disk_.preload(std::to_string(frame.id), frame.data);
  } else {
    static_cast<void>(change_contents(frame, *open_.at(frame.id)));
  }
}

// Each change of the tree is one change in the SimDisk's journal.
void ProgramDisk::change_tree(const Frame& frame) {
  settle_journal();
  const FileTree::Effects effects = tree_.apply(frame);
  if (effects.touched.empty()) return;
  if (effects.created != 0 && S_ISREG(frame.number)) {
    open_[frame.id] = disk_.open(std::to_string(frame.id), Disk::Mode::kCreate).value();
  } else if (open_.erase(effects.deleted) != 0) {
    static_cast<void>(disk_.remove(std::to_string(effects.deleted)));
  } else {
    disk_.note_name_change();
  }
  journal_.push_back({frame, disk_.name_changes(), kernel_.now()});
  for (const FileId id : effects.touched) reach_[id].of_fsync = disk_.name_changes();
  if (effects.created != 0) reach_[frame.id].of_fdatasync = disk_.name_changes();
  changed_at_.erase(effects.deleted);
  next_id_ = std::max(next_id_, effects.created + 1);

  // With auto_da_alloc, ext4 writes a file before the rename by which it replaces another.
  if (!open_.contains(effects.replacing)) return;
  if (is_ext4_) static_cast<void>(open_.at(effects.replacing)->sync());
  flushed_by_ext4_.insert(effects.replacing);
}

void ProgramDisk::settle_journal() {
  for (; !journal_.empty() && journal_.front().number <= disk_.durable_name_changes();
       journal_.pop_front()) {
    reach_.erase(durable_.apply(journal_.front().frame).deleted);
  }
}

void ProgramDisk::note_write(FileId id, bool grows) {
  Reach& reach = reach_[id];
  reach.is_written = true;
  reach.has_grown = reach.has_grown || grows;
  if (grows) reach.of_fdatasync = reach.of_fsync;
  flushed_by_ext4_.erase(id);
}

// ---- Writes and syncs.

Frame ProgramDisk::perform(const Frame& frame) {
  const auto offset = static_cast<std::uint64_t>(frame.number);
  Result<std::size_t> done = frame.data.size();
  Result<> synced;
  if (frame.kind == FrameKind::kSpace) {
    done = free_bytes(disk_);
  } else if (frame.kind == FrameKind::kSync) {
    synced = frame.id == 0 ? sync_all() : sync(frame.id, false);
  } else if (frame.kind == FrameKind::kDataSync) {
    synced = sync(frame.id, true, offset, static_cast<std::uint64_t>(frame.length));
  } else {
    if (const auto open = open_.find(frame.id); open != open_.end())
      done = change_contents(frame, *auto(open->second));  // it may lose its name meanwhile
    const bool is_of_data = frame.kind == FrameKind::kDataSyncedWrite;
    if (done && (is_of_data || frame.kind == FrameKind::kSyncedWrite))
      synced = sync(frame.id, is_of_data, offset, done.value());
  }
  const bool is_full = !done && done.error().code == ErrorCode::kNoSpace;
  flooded_ = flooded_ || (is_full && disk_.options().capacity == DiskOptions{}.capacity);
  const std::int64_t result = is_full          ? -ENOSPC
                              : done && synced ? static_cast<std::int64_t>(done.value())
                                               : -EIO;
  return {FrameKind::kDiskDone,
          0,
          result,
          "",
          frame.token,
          static_cast<std::int64_t>(DiskOptions{}.capacity)};
}

Result<std::size_t> ProgramDisk::change_contents(const Frame& frame, File& file) {
  const auto number = static_cast<std::uint64_t>(frame.number);
  const std::uint64_t size = file.size();
  Result<std::size_t> done = std::size_t{0};
  if (frame.kind == FrameKind::kResize || frame.kind == FrameKind::kTruncated) {
    if (const Result<> resized = file.truncate(number); !resized) done = resized.error();
  } else if (frame.kind == FrameKind::kZero) {
    if (const Result<> zeroed = zero(frame, file); !zeroed) done = zeroed.error();
  } else {
    done = write_what_fits(file, number, frame.data);
  }
  note_write(frame.id, file.size() != size);
  return done;
}

Result<std::size_t> ProgramDisk::write_what_fits(File& file, std::uint64_t offset,
                                                 std::string_view bytes) {
  Result<> written = file.write(offset, bytes);
  if (!written && written.error().code == ErrorCode::kNoSpace) {
    const std::uint64_t end = file.size() + free_bytes(disk_);
    bytes = bytes.substr(0, end - std::min(offset, end));
    if (!bytes.empty()) written = file.write(offset, bytes);
  }
  if (!written) return written.error();
  return bytes.size();
}

Result<> ProgramDisk::zero(const Frame& frame, File& file) {
  static const std::string kZeros(BlockPool::kBlockBytes, '\0');
  const auto begin = static_cast<std::uint64_t>(frame.number);
  const std::uint64_t end = std::min(begin + static_cast<std::uint64_t>(frame.length), file.size());
  for (std::uint64_t at = begin, next = 0; at < end; at = next) {
    next = std::min(at - at % kZeros.size() + kZeros.size(), end);
    const Inode* inode = inode_of(frame.id);
    if (inode == nullptr || !inode->has_block_of(at / kSectorBytes)) continue;
    if (Result<> written = file.write(at, std::string_view(kZeros).substr(0, next - at)); !written)
      return written;
  }
  return {};
}

Result<> ProgramDisk::sync(FileId id, bool is_of_data, std::uint64_t offset, std::uint64_t length) {
  // What is written to a file without a name is not kept, so the loss of that name must be.
  if (tree_.metadata(id) == nullptr)
    return reach_.contains(id) ? disk_.sync_names(reach_.at(id).of_fsync) : Result<>{};
  const bool is_folder = !open_.contains(id);
  const Reach reach = reach_[id];
  const std::uint64_t last = is_of_data && !is_folder ? reach.of_fdatasync : reach.of_fsync;
  const std::uint64_t all = disk_.name_changes();
  reach_[id].is_written = reach_[id].has_grown = false;
  if (!is_folder) {
    Result<> synced = length == 0 ? auto(open_.at(id))->sync()
                                  : disk_.sync_range(std::to_string(id), offset, length);
    if (!synced) return synced;
  }
  const bool has_names = is_folder || last > disk_.durable_name_changes();
  if (Result<> synced = has_names ? disk_.sync_names(last) : Result<>{}; !synced) return synced;
  // ext4 has one transaction for all files, and commits it whole.
  if (has_names || (is_of_data ? reach.has_grown : reach.is_written))
    committed_by_ext4_ = std::max(committed_by_ext4_, all);
  return {};
}

Result<> ProgramDisk::sync_all() {
  const std::uint64_t last = disk_.name_changes();
  if (Result<> synced = disk_.sync_files(); !synced) return synced;
  return disk_.sync_names(last);
}

void ProgramDisk::write_back() {
  const WithoutFaults without_faults(disk_);
  static_cast<void>(sync_all());
}

bool ProgramDisk::write_back_is_due() {
  if (disk_.unsynced() <= kMaxDirtySectors && kernel_.now() - last_write_back_ < kWriteBackInterval)
    return false;
  last_write_back_ = kernel_.now();
  return true;
}

// ---- A loss of power.

std::map<std::string, ProgramDisk::Remembered> ProgramDisk::files_by_path() const {
  std::map<std::string, Remembered> files;
  tree_.walk(kRootFolder, "", [&](const std::string& path, const std::string&, FileId id) {
    const Inode* inode = inode_of(id);
    files[S_ISDIR(tree_.metadata(id)->mode) ? path + "/" : path] = {
        id, inode == nullptr ? 0 : inode->size()};
  });
  return files;
}

void ProgramDisk::remember_files() {
  for (const Change& change : journal_) {
    if (kernel_.now() - change.time > kCommitInterval)
      committed_by_ext4_ = std::max(committed_by_ext4_, change.number);
  }
  const WithoutFaults without_faults(disk_);
  if (is_ext4_) static_cast<void>(disk_.sync_names(committed_by_ext4_));
  remembered_ = files_by_path();
}

std::string ProgramDisk::describe_loss(const std::string& path, Remembered before,
                                       Remembered after) const {
  const auto bytes = [](std::uint64_t count) { return plural(count, "byte", "bytes"); };
  if (after.id == 0)
    return path.ends_with('/') ? path : formatted("{} ({})", path, bytes(before.size));
  if (after.id != before.id) return "the replacement of " + path;
  if (after.size < before.size)
    return formatted("the last {} of {}", bytes(before.size - after.size), path);
  const Inode* inode = inode_of(after.id);
  const auto& changed = disk_.last_crash().changed_bytes;
  const auto found = inode == nullptr ? changed.end() : changed.find(inode->number());
  if (found == changed.end() || found->second == 0) return "";
  return formatted("{} within {}", bytes(found->second), path);
}

std::string ProgramDisk::describe_losses() {
  settle_journal();
  journal_.clear();
  reach_.clear();
  const FileTree old_tree = std::exchange(tree_, durable_);
  bool is_beyond_ext4 = std::exchange(committed_by_ext4_, 0) > disk_.durable_name_changes();
  std::map<std::string, Remembered> left = files_by_path();
  std::vector<std::string> losses;
  for (const auto& [path, before] : std::exchange(remembered_, {})) {
    const auto found = left.extract(path);
    const Remembered after = found.empty() ? Remembered{} : found.mapped();
    if (std::string loss = describe_loss(path, before, after); !loss.empty()) {
      losses.push_back(std::move(loss));
      is_beyond_ext4 |= after.id == before.id && flushed_by_ext4_.contains(after.id);
    } else if (*old_tree.metadata(before.id) != *tree_.metadata(before.id)) {
      losses.push_back("a change of the mode or the attributes of " + path);
    }
  }
  flushed_by_ext4_.clear();
  for (const auto& [path, file] : left) losses.push_back("the removal of " + path);
  if (const std::size_t count = losses.size(); count > kMostLossesNamed) {
    losses.resize(kMostLossesNamed);
    losses.push_back(formatted("and {} more", count - kMostLossesNamed));
  }
  return join(losses, ", ") + (is_beyond_ext4 && !losses.empty() ? kBeyondExt4 : "");
}

Frames frames_of_files(const std::vector<Launch::File>& files) {
  Frames frames;
  std::map<std::string, FileId> ids{{"", kRootFolder}};
  for (const Launch::File& file : files) {
    const std::string path = "/" + file.path;
    const std::string folder = path.substr(0, path.rfind('/'));
    if (!ids.contains(folder)) refuse_path(file.path);
    const FileId id = ids.try_emplace(path, kRootFolder + ids.size()).first->second;
    frames.push_back(
        creation_of(file, id, entry_in(ids.at(folder), path.substr(folder.size() + 1))));
    if (file.contents && !S_ISLNK(file.mode))
      frames.push_back({FrameKind::kStored, id, 0, *file.contents});
  }
  return frames;
}

}  // namespace synchrodb::sim
