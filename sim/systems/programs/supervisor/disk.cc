#include "sim/systems/programs/supervisor/disk.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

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

Disk::Disk(dev_t device, std::optional<FileId> first_unused, const Clock& clock,
           Processes& processes, Frames& outbox)
    : device_(device),
      next_id_(first_unused.value_or(0)),
      clock_(clock),
      processes_(processes),
      outbox_(outbox) {}

void Disk::restore(const Frames& frames) {
  std::map<FileId, std::string> paths{{sim::kRootFolder, std::string(sim::kDiskPath)}};
  Fd contents;  // of the file that was created last
  for (const Frame& frame : frames) {
    if (frame.kind == Frame::Kind::kStored) write_at(contents, frame.data, frame.number);
    if (frame.kind == Frame::Kind::kTruncated) {
      must(::ftruncate(contents.get(), frame.number), "ftruncate");
    }
    if (frame.kind == Frame::Kind::kChangedAt) changed_at_[frame.id] = frame.number;
    if (frame.kind != Frame::Kind::kCreate) continue;
    const std::size_t slash = frame.data.find('/');
    const std::size_t end = frame.data.find('\0');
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
  for (const auto& [id, path] : paths) ids_[status_of_link(path).st_ino] = id;
}

Disk::FileId Disk::id_of(const struct stat& file) const {
  const auto found = file.st_dev == device_ ? ids_.find(file.st_ino) : ids_.end();
  return found == ids_.end() ? 0 : found->second;
}

std::optional<Nanoseconds> Disk::changed_at(const struct stat& file) const {
  const auto other = others_changed_at_.find({file.st_dev, file.st_ino});
  if (other != others_changed_at_.end()) return other->second;
  const auto found = changed_at_.find(id_of(file));
  return found == changed_at_.end() ? std::nullopt : std::optional(found->second);
}

// ---- Calls that the simulator decides on.

Attempt Disk::wait_until_free(Thread& thread) {
  waiting_.push_back(thread.id());
  return thread.wait_until({});
}

Attempt Disk::ask(Thread& thread, Frame frame) {
  frame.token = static_cast<std::uint64_t>(thread.id());
  outbox_.push_back(std::move(frame));
  thread.call->asked_disk = true;
  return thread.wait_until({});
}

Attempt Disk::await_result(Thread& thread) {
  const std::optional<long> result = thread.call->disk_result;
  return result ? thread.answer(*result) : thread.wait_until({});
}

Attempt Disk::write(Thread& thread, Fd file, std::int64_t offset, std::string bytes,
                    bool moves_offset) {
  const bool synced = (file.flags() & O_DSYNC) != 0;
  const Frame frame{synced ? Frame::Kind::kSyncedWrite : Frame::Kind::kWrite, id_of(file.status()),
                    offset, std::move(bytes), static_cast<std::uint64_t>(thread.id())};
  change_ = Change{std::move(file), frame, moves_offset};
  return ask(thread, frame);
}

Attempt Disk::resize(Thread& thread, Fd file, std::int64_t size) {
  const Frame frame{Frame::Kind::kResize, id_of(file.status()), size, "",
                    static_cast<std::uint64_t>(thread.id())};
  change_ = Change{std::move(file), frame, false};
  return ask(thread, frame);
}

Attempt Disk::sync(Thread& thread, FileId file) {
  report_mapped_writes(file);
  return ask(thread, {Frame::Kind::kSync, file});
}

// The change is made even if its thread has died, since the simulator has it.
void Disk::on_done(const Frame& frame) {
  long result = -frame.number;
  if (change_ && change_->frame.token == frame.token) {
    if (result == 0) result = apply(*change_);
    change_.reset();
    for (const pid_t id : std::exchange(waiting_, {})) {
      if (Thread* thread = processes_.find_thread(id)) thread->wake();
    }
  }
  if (Thread* thread = processes_.find_thread(static_cast<pid_t>(frame.token))) {
    thread->call->disk_result = result;
    thread->wake();
  }
}

long Disk::apply(const Change& change) {
  const Frame& frame = change.frame;
  const off_t end = frame.number + std::ssize(frame.data);
  changed_at_[frame.id] = clock_.wall();
  if (const auto mapped = mapped_.find(frame.id); mapped != mapped_.end()) {
    std::map<off_t, std::size_t>& hashes = mapped->second.page_hashes;
    hashes.erase(hashes.upper_bound(frame.number - kPageBytes),
                 frame.data.empty() ? hashes.end() : hashes.lower_bound(end));
  }
  if (frame.kind == Frame::Kind::kResize)
    return must(::ftruncate(change.file.get(), end), "resize");
  write_at(change.file, frame.data, frame.number);
  if (change.moves_offset) ::lseek(change.file.get(), end, SEEK_SET);
  return std::ssize(frame.data);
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
  changed_at_[std::stoull(entry)] = clock_.wall();
}

void Disk::on_created(const std::string& entry, const std::string& path) {
  const struct stat file = status_of_link(path);
  const auto [known, is_new] = ids_.emplace(file.st_ino, next_id_);
  if (is_new) changed_at_[next_id_++] = clock_.wall();
  touch_folder_of(entry);
  const std::string target = S_ISLNK(file.st_mode) ? std::filesystem::read_symlink(path) : "";
  outbox_.push_back({Frame::Kind::kCreate, known->second, file.st_mode, entry + '\0' + target});
}

void Disk::on_renamed(const std::string& from, const std::string& to) {
  touch_folder_of(from);
  touch_folder_of(to);
  outbox_.push_back({Frame::Kind::kRename, 0, 0, from + '\0' + to});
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

void Disk::on_truncated(const struct stat& file) {
  const FileId id = id_of(file);
  changed_at_[id] = clock_.wall();
  if (mapped_.contains(id)) mapped_.at(id).page_hashes.clear();
  outbox_.push_back({Frame::Kind::kTruncated, id, 0});
}

// The file is opened anew, since a copy of the descriptor would keep the program's locks.
void Disk::on_mapped(const Fd& file, Address address, std::size_t size, bool writable) {
  MappedFile& mapped = mapped_[id_of(file.status())];
  mapped.writable = mapped.writable || writable;
  if (!mapped.writable)
    mapped.read_only_ranges[address] = std::max(mapped.read_only_ranges[address], address + size);
  if (mapped.file) return;
  const std::string path = "/proc/self/fd/" + std::to_string(file.get());
  mapped.file = Fd(must(::open(path.c_str(), O_RDONLY | O_CLOEXEC), "open a mapped file"));
}

void Disk::on_made_writable(Address address, std::size_t size) {
  for (auto& [id, mapped] : mapped_) {
    for (const auto& [begin, end] : mapped.read_only_ranges) {
      mapped.writable = mapped.writable || (address < end && begin < address + size);
    }
  }
}

void Disk::set_changed_at(const struct stat& file, Nanoseconds time) {
  const FileId id = id_of(file);
  (id != 0 ? changed_at_[id] : others_changed_at_[{file.st_dev, file.st_ino}]) = time;
}

void Disk::report() {
  if (!simulated()) return report_files();
  report_mapped_writes(0);
  for (const auto& [id, time] : changed_at_) outbox_.push_back({Frame::Kind::kChangedAt, id, time});
}

void Disk::report_mapped_writes(FileId file) {
  std::erase_if(mapped_,
                [](const auto& entry) { return entry.second.file.status().st_nlink == 0; });
  for (auto& [id, mapped] : mapped_) {
    if (mapped.writable && (file == 0 || file == id)) report_changed_pages(id, mapped);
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

void Disk::report_changed_pages(FileId id, MappedFile& mapped) {
  const int file = mapped.file.get();
  std::array<char, kPageBytes> buffer;
  for (off_t at = 0; (at = ::lseek(file, at, SEEK_DATA)) >= 0; at += kPageBytes) {
    const long got = ::pread(file, buffer.data(), buffer.size(), at);
    const std::string_view page(buffer.data(), static_cast<std::size_t>(must(got, "pread")));
    const std::size_t hash = std::hash<std::string_view>{}(page);
    if (std::exchange(mapped.page_hashes[at], hash) == hash) continue;
    outbox_.push_back({Frame::Kind::kStored, id, at, std::string(page)});
  }
}

}  // namespace synchrodb::supervisor
