#include "sim/systems/programs/supervisor/disk.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <limits>

namespace synchrodb::supervisor {
namespace {

constexpr off_t kMaxReportedFileBytes = 1 << 30;

void write_at(const Fd& file, std::string_view bytes, off_t offset) {
  if (::pwrite(file.get(), bytes.data(), bytes.size(), offset) != std::ssize(bytes)) {
    throw GaveUp("floods its disk");
  }
}

struct stat status_of_link(const std::string& path) {
  struct stat status {};
  ::lstat(path.c_str(), &status);
  return status;
}

void create_file(const std::string& path, mode_t mode, const std::string& target) {
  if (S_ISLNK(mode)) {
    must(::symlink(target.c_str(), path.c_str()), path);
    return;
  }
  must(S_ISDIR(mode) ? ::mkdir(path.c_str(), 0) : ::mknod(path.c_str(), mode & S_IFMT, 0), path);
  ::chmod(path.c_str(), mode & ~mode_t{S_IFMT});
}

}  // namespace

Disk::Disk(dev_t device, std::optional<FileId> first_unused, const Clock& clock, Frames& outbox)
    : device_(device), next_id_(first_unused.value_or(0)), clock_(clock), outbox_(outbox) {}

void Disk::restore(const Frames& frames) {
  std::map<FileId, std::string> paths{{sim::kRootFolder, std::string(sim::kDiskPath)}};
  const auto inode_of = [&](FileId id) {
    return Inode(device_, status_of_link(paths.at(id)).st_ino);
  };
  Fd contents;  // of the file that was created last
  for (const Frame& frame : frames) {
    if (frame.kind == Frame::Kind::kStored) write_at(contents, frame.data, frame.number);
    if (frame.kind == Frame::Kind::kTruncated) {
      must(::ftruncate(contents.get(), frame.number), "ftruncate");
    }
    if (frame.kind == Frame::Kind::kChangedAt) times_[inode_of(frame.id)].changed = frame.number;
    if (frame.kind != Frame::Kind::kCreate && frame.kind != Frame::Kind::kAttribute) continue;
    const std::size_t end = frame.data.find('\0');
    if (frame.kind == Frame::Kind::kAttribute) {
      attributes_[inode_of(frame.id)][frame.data.substr(0, end)] = frame.data.substr(end + 1);
      continue;
    }
    const std::size_t slash = frame.data.find('/');
    const std::string path =
        paths.at(std::stoull(frame.data)) + frame.data.substr(slash, end - slash);
    const auto mode = static_cast<mode_t>(frame.number);
    if (const auto [first, is_new] = paths.emplace(frame.id, path); !is_new) {
      must(::link(first->second.c_str(), path.c_str()), path);
      continue;
    }
    create_file(path, mode, frame.data.substr(end + 1));
    if (S_ISREG(mode)) contents = Fd(must(::open(path.c_str(), O_WRONLY | O_CLOEXEC), path));
  }
  if (!simulated()) return;
  for (const auto& [id, path] : paths) {
    const struct stat file = status_of_link(path);
    ids_[file.st_ino] = id;
    if (S_ISDIR(file.st_mode)) folders_[id] = file.st_ino;
  }
}

Disk::FileId Disk::id_of(const struct stat& file) const {
  const auto found = file.st_dev == device_ ? ids_.find(file.st_ino) : ids_.end();
  return found == ids_.end() ? 0 : found->second;
}

// ---- What the simulator decides on.

void Disk::ask(Frame frame, std::function<void(const Frame&)> on_answer) {
  frame.token = ++last_token_;
  asked_[frame.token] = std::move(on_answer);
  outbox_.push_back(std::move(frame));
}

void Disk::on_done(const Frame& frame) {
  asked_.extract(frame.token).mapped()(frame);
}

void Disk::write(FileWrite write, Done done) {
  const Frame::Kind kind = (write.flags & O_SYNC) == O_SYNC ? Frame::Kind::kSyncedWrite
                           : (write.flags & O_DSYNC) != 0   ? Frame::Kind::kDataSyncedWrite
                                                            : Frame::Kind::kWrite;
  enqueue({.file = std::move(write.file),
           .frame = {kind, 0, write.offset.value_or(0), std::move(write.bytes)},
           .done = std::move(done),
           .appends = (write.flags & O_APPEND) != 0,
           .moves_position = !write.offset});
}

void Disk::resize(Fd file, off_t size, bool only_grows, Done done) {
  enqueue({.file = std::move(file),
           .frame = {Frame::Kind::kResize, 0, size},
           .done = std::move(done),
           .only_grows = only_grows});
}

void Disk::zero(Fd file, off_t offset, off_t length, Done done) {
  enqueue({std::move(file), {Frame::Kind::kZero, 0, offset, "", 0, length}, std::move(done)});
}

void Disk::enqueue(Change change) {
  const FileId id = change.frame.id = id_of(change.file.status());
  changes_[id].push_back(std::move(change));
  if (changes_[id].size() == 1) begin(id);
}

// The change is made even if its thread dies, since the simulator has it.
void Disk::begin(FileId id) {
  Change& change = changes_.at(id).front();
  std::int64_t& number = change.frame.number;
  if (change.appends) {
    number = change.file.status().st_size;
  } else if (change.moves_position) {
    number = ::lseek(change.file.get(), 0, SEEK_CUR);
  } else if (change.only_grows) {
    number = std::max(number, change.file.status().st_size);
  }
  ask(change.frame, [this, id](const Frame& answer) {
    std::deque<Change>& waiting = changes_.at(id);
    Change finished = std::move(waiting.front());
    waiting.pop_front();
    if (answer.number >= 0) apply(finished, answer.number);
    waiting.empty() ? void(changes_.erase(id)) : begin(id);
    finished.done(answer.number);
  });
}

void Disk::apply(Change& change, long result) {
  const Frame& frame = change.frame;
  const off_t end = frame.number + result + frame.length;
  const bool resizes = frame.kind == Frame::Kind::kResize;
  touch(change.file.status());
  if (const auto mapped = mapped_.find(frame.id); mapped != mapped_.end()) {
    std::map<off_t, std::size_t>& hashes = mapped->second.page_hashes;
    hashes.erase(hashes.upper_bound(frame.number - kPageBytes),
                 resizes ? hashes.end() : hashes.lower_bound(end));
  }
  if (resizes) {
    must(::ftruncate(change.file.get(), end), "resize");
  } else if (frame.kind == Frame::Kind::kZero) {
    must(::fallocate(change.file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, frame.number,
                     frame.length),
         "punch a hole");
  } else {
    write_at(change.file, std::string_view(frame.data).substr(0, static_cast<std::size_t>(result)),
             frame.number);
    if (change.moves_position) ::lseek(change.file.get(), end, SEEK_SET);
  }
}

void Disk::sync(FileId file, Done done) {
  report_mapped_writes(file);
  ask({Frame::Kind::kSync, file},
      [done = std::move(done)](const Frame& answer) { done(answer.number); });
}

void Disk::sync_data(FileId file, off_t offset, off_t length, Done done) {
  report_mapped_writes(file, offset, length);
  ask({Frame::Kind::kDataSync, file, offset, "", 0, length},
      [done = std::move(done)](const Frame& answer) { done(answer.number); });
}

void Disk::ask_space(std::function<void(std::int64_t, std::int64_t)> done) {
  ask({Frame::Kind::kSpace},
      [done = std::move(done)](const Frame& answer) { done(answer.number, answer.length); });
}

// ---- What the kernel has done already.

std::string Disk::entry_of(std::string path) const {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  const std::size_t slash = path.rfind('/');
  struct stat folder {};
  ::stat(path.substr(0, slash + 1).c_str(), &folder);
  const FileId id = id_of(folder);
  return id == 0 ? "" : std::to_string(id) + path.substr(slash);
}

void Disk::touch_folder_of(const std::string& entry) {
  times_[{device_, folders_.at(std::stoull(entry))}].changed = clock_.wall();
}

void Disk::on_created(const std::string& entry, const std::string& path) {
  const struct stat file = status_of_link(path);
  const auto [known, is_new] = ids_.emplace(file.st_ino, next_id_);
  const FileId id = known->second;
  if (is_new) ++next_id_;
  if (is_new) touch(file);
  if (S_ISDIR(file.st_mode)) folders_[id] = file.st_ino;
  touch_folder_of(entry);
  const std::string target = S_ISLNK(file.st_mode) ? std::filesystem::read_symlink(path) : "";
  outbox_.push_back({Frame::Kind::kCreate, id, file.st_mode, entry + '\0' + target});
  if (const auto unnamed = unnamed_.extract(file.st_ino))
    report_unnamed(id, path, unnamed.mapped());
}

void Disk::report_unnamed(FileId id, const std::string& path, UnnamedFile unnamed) {
  const std::string contents = read_file(path);
  const std::size_t synced = std::min(unnamed.synced_bytes, contents.size());
  outbox_.push_back({Frame::Kind::kPreloaded, id, 0, contents.substr(0, synced)});
  outbox_.push_back(
      {Frame::Kind::kStored, id, static_cast<off_t>(synced), contents.substr(synced)});
  if (unnamed.is_mapped) on_mapped(Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC)), 0, 0, true);
  const struct stat file = status_of_link(path);
  for (const auto& [name, value] : auto(attributes(file))) set_attribute(file, name, value);
}

void Disk::on_unnamed(const struct stat& file) {
  if (simulated() && file.st_dev == device_) unnamed_[file.st_ino];
}

void Disk::on_unnamed_synced(dev_t device, ino_t inode, off_t size) {
  const auto found = device == device_ ? unnamed_.find(inode) : unnamed_.end();
  if (found == unnamed_.end()) return;
  found->second.synced_bytes = std::max(found->second.synced_bytes, static_cast<std::size_t>(size));
}

void Disk::on_renamed(const std::string& from, const std::string& to, bool exchanges) {
  touch_folder_of(from);
  touch_folder_of(to);
  outbox_.push_back(
      {exchanges ? Frame::Kind::kExchange : Frame::Kind::kRename, 0, 0, from + '\0' + to});
}

void Disk::on_removed(const std::string& entry) {
  touch_folder_of(entry);
  outbox_.push_back({Frame::Kind::kRemove, 0, 0, entry});
}

void Disk::on_mode_changed(const std::string& path) {
  struct stat file {};
  ::stat(path.c_str(), &file);
  if (id_of(file) != 0) outbox_.push_back({Frame::Kind::kMode, id_of(file), file.st_mode});
}

// The file is opened anew, since a copy of the descriptor would keep the program's locks.
void Disk::on_mapped(const Fd& file, Address address, std::size_t size, bool writable) {
  const struct stat status = file.status();
  if (id_of(status) == 0) {
    if (status.st_dev == device_ && unnamed_.contains(status.st_ino))
      unnamed_.at(status.st_ino).is_mapped = true;
    return;
  }
  MappedFile& mapped = mapped_[id_of(status)];
  mapped.writable = mapped.writable || writable;
  if (!mapped.writable)
    mapped.read_only_ranges[address] = std::max(mapped.read_only_ranges[address], address + size);
  if (!mapped.file) mapped.file = file.reopen(O_RDONLY);
  must(mapped.file.get(), "open a mapped file");
}

void Disk::on_made_writable(Address address, std::size_t size) {
  for (auto& [id, mapped] : mapped_) {
    for (const auto& [begin, end] : mapped.read_only_ranges) {
      mapped.writable = mapped.writable || (address < end && begin < address + size);
    }
  }
}

Disk::FileId Disk::id_of_mapped(dev_t device, ino_t inode) const {
  const auto found = device == device_ ? ids_.find(inode) : ids_.end();
  return found != ids_.end() && mapped_.contains(found->second) ? found->second : 0;
}

// ---- What the supervisor keeps for any file.

Disk::Times Disk::times(const struct stat& file) const {
  const auto found = times_.find({file.st_dev, file.st_ino});
  return found == times_.end() ? Times{} : found->second;
}

void Disk::set_times(const struct stat& file, Times times) {
  Times& kept = times_[{file.st_dev, file.st_ino}];
  if (times.accessed) kept.accessed = times.accessed;
  if (times.changed) kept.changed = times.changed;
}

const Disk::Attributes& Disk::attributes(const struct stat& file) {
  static const Attributes kNone;
  const auto found = attributes_.find({file.st_dev, file.st_ino});
  return found == attributes_.end() ? kNone : found->second;
}

void Disk::set_attribute(const struct stat& file, const std::string& name,
                         const std::optional<std::string>& value) {
  Attributes& own = attributes_[{file.st_dev, file.st_ino}];
  value ? void(own[name] = *value) : void(own.erase(name));
  if (const FileId id = id_of(file))
    outbox_.push_back({Frame::Kind::kAttribute, id, 0, value ? name + '\0' + *value : name});
}

// ---- Reports.

void Disk::report() {
  if (!simulated()) return report_files();
  report_mapped_writes(0);
  for (const auto& [inode, id] : ids_) {
    const auto found = times_.find({device_, inode});
    if (found != times_.end() && found->second.changed)
      outbox_.push_back({Frame::Kind::kChangedAt, id, *found->second.changed});
  }
}

void Disk::report_mapped_writes(FileId file, off_t offset, off_t length) {
  std::erase_if(mapped_,
                [](const auto& entry) { return entry.second.file.status().st_nlink == 0; });
  const off_t end = length == 0 ? std::numeric_limits<off_t>::max() : offset + length;
  for (auto& [id, mapped] : mapped_) {
    if (mapped.writable && (file == 0 || file == id)) report_changed_pages(id, mapped, offset, end);
  }
}

void Disk::report_files() {
  namespace fs = std::filesystem;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(sim::kDiskPath)) {
    const struct stat file = status_of_link(entry.path());
    if (!S_ISDIR(file.st_mode) && !S_ISREG(file.st_mode) && !S_ISLNK(file.st_mode)) continue;
    if (file.st_size > kMaxReportedFileBytes) throw GaveUp("floods its disk");
    const std::string path = entry.path().lexically_relative(sim::kDiskPath);
    const std::string contents =
        S_ISLNK(file.st_mode) ? fs::read_symlink(entry.path()).string() : read_file(entry.path());
    outbox_.push_back(
        {Frame::Kind::kFile, 0, file.st_mode, std::string(path).append(1, '\0').append(contents)});
  }
}

// The simulator may have that change already, and the page must not undo it.
void Disk::anticipate_change(FileId id, off_t offset, std::string& page) const {
  const auto waiting = changes_.find(id);
  if (waiting == changes_.end()) return;
  const Frame& change = waiting->second.front().frame;
  const auto within = [&](off_t at) {
    return static_cast<std::size_t>(std::clamp<off_t>(at - offset, 0, std::ssize(page)));
  };
  const std::size_t begin = within(change.number);
  if (change.kind == Frame::Kind::kResize) return page.resize(begin);
  const std::size_t count = within(change.number + change.length + std::ssize(change.data)) - begin;
  if (count == 0) return;
  const auto skipped = static_cast<std::size_t>(std::max<off_t>(offset - change.number, 0));
  change.kind == Frame::Kind::kZero ? page.replace(begin, count, count, '\0')
                                    : page.replace(begin, count, change.data, skipped, count);
}

void Disk::report_changed_pages(FileId id, MappedFile& mapped, off_t begin, off_t end) {
  const int file = mapped.file.get();
  std::string page;
  for (off_t at = begin; (at = ::lseek(file, at, SEEK_DATA)) >= 0 && at < end; at += kPageBytes) {
    page.resize(kPageBytes);
    page.resize(
        static_cast<std::size_t>(must(::pread(file, page.data(), page.size(), at), "pread")));
    anticipate_change(id, at, page);
    const std::size_t hash = std::hash<std::string>{}(page);
    if (std::exchange(mapped.page_hashes[at], hash) == hash) continue;
    outbox_.push_back({Frame::Kind::kStored, id, at, page});
  }
}

}  // namespace synchrodb::supervisor
