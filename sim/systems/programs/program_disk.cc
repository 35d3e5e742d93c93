#include "sim/systems/programs/program_disk.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/format.h"
#include "base/text.h"
#include "sim/core/support/script_error.h"
#include "sim/systems/programs/launch_files.h"

namespace synchrodb::sim {
namespace {

constexpr std::size_t kMaxListedBytes = 1 << 20;
constexpr std::size_t kMaxDirtySectors = (64 << 20) / kSectorBytes;
// Linux writes dirty pages back after this time.
constexpr Duration kWriteBackInterval = seconds(30);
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

std::string entry_in(std::uint64_t folder, const std::string& name) {
  return formatted("{}/{}", folder, name);
}

std::pair<std::string, std::string> split_at(const std::string& text, std::size_t separator) {
  return {text.substr(0, separator), text.substr(separator + 1)};
}

std::int64_t mode_of(const Launch::File& file) {
  if (S_ISLNK(file.mode)) return file.mode;
  return (file.contents ? S_IFREG : S_IFDIR) | (file.mode & 07777);
}

std::string link_target_of(const Launch::File& file) {
  return S_ISLNK(file.mode) ? file.contents.value_or("") : "";
}

[[noreturn]] void refuse_path(const std::string& path) {
  throw ScriptError("files: the folder of " + path + " must come before it");
}

}  // namespace

const std::string& ProgramDisk::name_of(const std::string& entry) {
  return names_.try_emplace(entry, std::to_string(names_.size())).first->second;
}

ProgramDisk::FileId ProgramDisk::find(const std::string& entry) {
  const Inode* inode = disk_.find(name_of(entry));
  return inode == nullptr ? 0 : ids_.at(inode->number());
}

// ---- A machine's start.

Frames ProgramDisk::mount(const std::vector<Launch::File>& files, TrueTime now) {
  const WithoutFaults without_faults(disk_);
  last_write_back_ = now;
  open_all();
  for (const Launch::File& file : files) install(file);
  if (!files.empty()) static_cast<void>(sync_names());
  Frames frames{{Frame::Kind::kDisk, next_id_}};
  std::set<FileId> restored;
  restore(kRootFolder, restored, frames);
  return frames;
}

void ProgramDisk::open_all() {
  open_.clear();
  for (const auto& [entry, name] : names_) {
    if (const FileId id = find(entry)) {
      open_[id].file = disk_.open(name, Disk::Mode::kMustExist).value();
      open_[id].names.insert(name);
    }
  }
}

void ProgramDisk::install(const Launch::File& file) {
  FileId folder = kRootFolder;
  std::string name = file.path;
  for (std::size_t slash = 0; (slash = name.find('/')) != std::string::npos;) {
    folder = find(entry_in(folder, name.substr(0, slash)));
    if (folder == 0) refuse_path(file.path);
    name.erase(0, slash + 1);
  }
  const std::string entry = entry_in(folder, name);
  if (file.removed) return record({Frame::Kind::kRemove, 0, 0, entry});
  if (find(entry) == 0) {
    create(entry, next_id_, {mode_of(file), link_target_of(file)});
  } else if (S_ISREG(mode_of(file))) {
    record({Frame::Kind::kTruncated, find(entry)});
    static_cast<void>(sync(find(entry)));
  }
  if (S_ISREG(mode_of(file))) disk_.preload(name_of(entry), file.contents.value_or(""));
}

template <class Visit>
void ProgramDisk::walk(FileId folder, const std::string& path, const Visit& visit) {
  const std::string prefix = entry_in(folder, "");
  for (auto named = names_.lower_bound(prefix);
       named != names_.end() && named->first.starts_with(prefix); ++named) {
    const FileId id = find(named->first);
    if (id == 0) continue;
    const auto mode = static_cast<std::uint32_t>(metadata_.at(id).mode);
    const std::string own_path = path + named->first.substr(prefix.size());
    visit(own_path, mode, *disk_.find(named->second));
    if (S_ISDIR(mode)) walk(id, own_path + "/", visit);
  }
}

std::vector<ProgramDisk::Listed> ProgramDisk::list() {
  std::vector<Listed> listed;
  walk(kRootFolder, "", [&](const std::string& path, std::uint32_t mode, const Inode& inode) {
    if (S_ISDIR(mode)) listed.push_back({{path, std::nullopt, mode & ALLPERMS}});
    if (!S_ISREG(mode)) return;
    std::string contents(inode.size() <= kMaxListedBytes ? inode.size() : 0, '\0');
    inode.read(0, contents.data(), contents.size());
    listed.push_back({{path, std::move(contents), mode & ALLPERMS}, inode.size()});
  });
  return listed;
}

void ProgramDisk::restore(FileId folder, std::set<FileId>& restored, Frames& frames) {
  const std::string prefix = entry_in(folder, "");
  for (auto named = names_.lower_bound(prefix);
       named != names_.end() && named->first.starts_with(prefix); ++named) {
    const FileId id = find(named->first);
    if (id == 0) continue;
    const Metadata& metadata = metadata_.at(id);
    frames.push_back(
        {Frame::Kind::kCreate, id, metadata.mode, named->first + '\0' + metadata.link_target});
    if (!restored.insert(id).second) continue;
    if (metadata.changed_at != 0)
      frames.push_back({Frame::Kind::kChangedAt, id, metadata.changed_at});
    if (S_ISDIR(metadata.mode)) restore(id, restored, frames);
    if (S_ISREG(metadata.mode)) restore_contents(id, frames);
  }
}

// Holes stay holes: a preallocated log is mostly one.
void ProgramDisk::restore_contents(FileId id, Frames& frames) {
  const OpenFile& open = open_.at(id);
  const Inode& inode = *disk_.find(*open.names.begin());
  const auto is_written = [&](std::uint64_t at) {
    return at < inode.size() && inode.has_block_of(at / kSectorBytes);
  };
  for (std::uint64_t at = 0; at < inode.size(); at += BlockPool::kBlockBytes) {
    const std::uint64_t begin = at;
    while (is_written(at)) at += BlockPool::kBlockBytes;
    if (at == begin) continue;
    frames.push_back({Frame::Kind::kStored, id, static_cast<std::int64_t>(begin),
                      open.file->read(begin, at - begin).value()});
  }
  frames.push_back({Frame::Kind::kTruncated, id, static_cast<std::int64_t>(inode.size())});
}

// ---- Changes that have happened.

void ProgramDisk::record(const Frame& frame) {
  const WithoutFaults without_faults(disk_);
  const auto open = open_.find(frame.id);
  const auto number = static_cast<std::uint64_t>(frame.number);
  if (frame.kind == Frame::Kind::kCreate) {
    const auto [entry, target] = split_at(frame.data, frame.data.find('\0'));
    create(entry, frame.id, {frame.number, target});
  } else if (frame.kind == Frame::Kind::kRename) {
    const auto [from, to] = split_at(frame.data, frame.data.find('\0'));
    rename(from, to);
  } else if (frame.kind == Frame::Kind::kRemove) {
    forget_name(frame.data);
    static_cast<void>(disk_.remove(name_of(frame.data)));  // a socket's name is not kept
  } else if (open == open_.end()) {
    return;  // the file has no name any more
  } else if (frame.kind == Frame::Kind::kMode) {
    metadata_.at(frame.id).mode = frame.number;
  } else if (frame.kind == Frame::Kind::kChangedAt) {
    metadata_.at(frame.id).changed_at = frame.number;
  } else if (frame.kind == Frame::Kind::kStored) {
    static_cast<void>(open->second.file->write(number, frame.data));
  } else {
    static_cast<void>(open->second.file->truncate(number));
  }
}

void ProgramDisk::create(const std::string& entry, FileId id, Metadata metadata) {
  const std::string& name = name_of(entry);
  OpenFile& open = open_[id];
  if (open.file != nullptr) {
    disk_.link(*open.names.begin(), name);
  } else {
    open.file = disk_.open(name, Disk::Mode::kCreate).value();
    ids_[disk_.find(name)->number()] = id;
    metadata_[id] = std::move(metadata);
  }
  open.names.insert(name);
  newly_named_[id] = ++name_changes_;
  next_id_ = std::max(next_id_, id + 1);
}

void ProgramDisk::rename(const std::string& from, const std::string& to) {
  const FileId id = find(from);
  if (id == find(to)) return;
  if (id == 0) return record({Frame::Kind::kRemove, 0, 0, to});
  forget_name(to);
  static_cast<void>(disk_.rename(name_of(from), name_of(to)));
  open_.at(id).names.erase(name_of(from));
  open_.at(id).names.insert(name_of(to));
  newly_named_[id] = ++name_changes_;
}

void ProgramDisk::forget_name(const std::string& entry) {
  const auto open = open_.find(find(entry));
  if (open == open_.end()) return;
  open->second.names.erase(name_of(entry));
  if (open->second.names.empty()) open_.erase(open);
}

// ---- Writes and syncs.

int ProgramDisk::perform(const Frame& frame) {
  const auto open = open_.find(frame.id);
  const auto number = static_cast<std::uint64_t>(frame.number);
  Result<> done;
  if (frame.kind != Frame::Kind::kSync && open != open_.end()) {
    const std::shared_ptr<File> file = open->second.file;  // it may lose its name meanwhile
    done = frame.kind == Frame::Kind::kResize ? file->truncate(number)
                                              : file->write(number, frame.data);
  }
  if (done && (frame.kind == Frame::Kind::kSync || frame.kind == Frame::Kind::kSyncedWrite)) {
    done = sync(frame.id);
  }
  if (done) return 0;
  if (done.error().code != ErrorCode::kNoSpace) return EIO;
  flooded_ = flooded_ || disk_.options().capacity == DiskOptions{}.capacity;
  return ENOSPC;
}

Result<> ProgramDisk::sync(FileId id) {
  std::vector<std::shared_ptr<File>> files;
  bool names = id == 0 || id == kRootFolder || newly_named_.contains(id);
  for (auto open = open_.lower_bound(id); open != open_.end() && (id == 0 || open->first == id);
       ++open) {
    const bool is_folder = S_ISDIR(metadata_.at(open->first).mode);
    names = names || is_folder;
    if (!is_folder) files.push_back(open->second.file);
  }
  for (const std::shared_ptr<File>& file : files) {
    if (Result<> synced = file->sync(); !synced) return synced;
  }
  return names ? sync_names() : Result<>{};
}

Result<> ProgramDisk::sync_names() {
  const std::uint64_t covered = name_changes_;
  if (Result<> synced = disk_.sync_directory(); !synced) return synced;
  std::erase_if(newly_named_, [covered](const auto& file) { return file.second <= covered; });
  return {};
}

void ProgramDisk::write_back() {
  const WithoutFaults without_faults(disk_);
  static_cast<void>(sync(0));
}

bool ProgramDisk::write_back_is_due(TrueTime now) {
  if (disk_.unsynced() <= kMaxDirtySectors && now - last_write_back_ < kWriteBackInterval)
    return false;
  last_write_back_ = now;
  return true;
}

// ---- A loss of power.

std::map<std::string, ProgramDisk::Remembered> ProgramDisk::files_by_path() {
  std::map<std::string, Remembered> files;
  walk(kRootFolder, "", [&](const std::string& path, std::uint32_t mode, const Inode& inode) {
    files[S_ISDIR(mode) ? path + "/" : path] = {inode.number(), inode.size()};
  });
  return files;
}

void ProgramDisk::remember_files() {
  remembered_ = files_by_path();
}

std::string ProgramDisk::describe_losses() {
  std::map<std::string, Remembered> left = files_by_path();
  const auto& changed = disk_.last_crash().changed_bytes;
  std::vector<std::string> losses;
  for (const auto& [path, before] : std::exchange(remembered_, {})) {
    const auto after = left.extract(path);
    const auto bytes = [](std::uint64_t count) { return plural(count, "byte", "bytes"); };
    if (after.empty()) {
      losses.push_back(path.ends_with('/') ? path : formatted("{} ({})", path, bytes(before.size)));
    } else if (after.mapped().inode != before.inode) {
      losses.push_back("the replacement of " + path);
    } else if (after.mapped().size < before.size) {
      losses.push_back(
          formatted("the last {} of {}", bytes(before.size - after.mapped().size), path));
    } else if (const auto found = changed.find(before.inode);
               found != changed.end() && found->second > 0) {
      losses.push_back(formatted("{} within {}", bytes(found->second), path));
    }
  }
  for (const auto& [path, file] : left) losses.push_back("the removal of " + path);
  if (const std::size_t count = losses.size(); count > kMostLossesNamed) {
    losses.resize(kMostLossesNamed);
    losses.push_back(formatted("and {} more", count - kMostLossesNamed));
  }
  return join(losses, ", ");
}

Frames frames_of_files(const std::vector<Launch::File>& files) {
  Frames frames;
  std::map<std::string, std::uint64_t> ids{{"", kRootFolder}};
  for (const Launch::File& file : files) {
    const std::string path = "/" + file.path;
    const auto [folder, name] = split_at(path, path.rfind('/'));
    if (!ids.contains(folder)) refuse_path(file.path);
    const std::uint64_t id = ids.try_emplace(path, kRootFolder + ids.size()).first->second;
    frames.push_back({Frame::Kind::kCreate, id, mode_of(file),
                      entry_in(ids.at(folder), name) + '\0' + link_target_of(file)});
    if (file.contents && !S_ISLNK(file.mode))
      frames.push_back({Frame::Kind::kStored, id, 0, *file.contents});
  }
  return frames;
}

}  // namespace synchrodb::sim
