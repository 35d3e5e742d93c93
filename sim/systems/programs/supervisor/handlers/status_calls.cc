// What programs learn of files without opening them: status, listings, times and attributes.
#include <dirent.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <format>
#include <memory>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/guest/embedded.h"
#include "sim/systems/programs/supervisor/handlers/paths.h"
#include "sim/systems/programs/supervisor/proc_files.h"

namespace synchrodb::supervisor {
namespace {

// Above the numbers of the files on the disk that have no id, such as sockets.
constexpr ino_t kFirstDiskInode = 1 << 24;

// The files of /proc and the folders of an overlay are numbered anew whenever the kernel has
// dropped them from its cache, as it does when memory is short. An overlay has no real device.
// These get a number from their path; 0: this is none of them.
template <class Path>
ino_t number_by_path(Machine& machine, const struct stat& file, Path path) {
  const bool is_folder = S_ISDIR(file.st_mode);
  if (!machine.is_in_proc(file) && (!is_folder || major(file.st_dev) != 0)) return 0;
  if (machine.sandbox.writable.contains(file.st_dev)) return 0;
  ino_t& number = machine.numbers_by_path[{file.st_dev, file.st_ino}];
  if (number != 0) return number;
  constexpr ino_t kFirstNumber = ino_t{1} << 48;  // above those of any other file
  number = kFirstNumber +
           std::hash<std::string>{}(is_folder ? canonical_path(path()) : path()) % kFirstNumber;
  return number;
}

// `path` gives the supervisor's path of the file.
template <class Path>
ino_t shown_number(Machine& machine, const struct stat& file, Path path) {
  if (const Disk::FileId id = machine.disk.id_of(file))
    return kFirstDiskInode + id;  // the same after a restart
  if (const ino_t number = number_by_path(machine, file, path)) return number;
  const bool has_name = S_ISREG(file.st_mode) || S_ISDIR(file.st_mode) || S_ISLNK(file.st_mode);
  const bool is_installed = has_name && !machine.sandbox.writable.contains(file.st_dev) &&
                            file.st_nlink != 0 && file.st_size != 0;
  return is_installed ? file.st_ino : machine.number_of(file.st_dev, file.st_ino);
}

// Installed files keep their times, by which Python judges its compiled ones.
void fix_times(const Machine& machine, struct stat& file) {
  const Disk::Times times = machine.disk.times(file);
  if (times.changed || machine.sandbox.writable.contains(file.st_dev) || !S_ISREG(file.st_mode) ||
      file.st_nlink == 0 || machine.has_real_time(file)) {
    file.st_mtim = to_timespec(times.changed.value_or(machine.booted));
  }
  file.st_ctim = file.st_mtim;
  file.st_atim = times.accessed ? to_timespec(*times.accessed) : file.st_mtim;
}

// The mode of a file that the kernel's /proc does not serve; nothing: it does. Throws CallError.
std::optional<mode_t> mode_in_proc(Machine& machine, const Thread& thread,
                                   const PathArgument& asked) {
  const std::string path = path_in_proc(machine, thread, asked);
  switch (path.empty() ? ProcFile::Kind::kReal : find_proc_file(machine, thread, path).kind) {
    case ProcFile::Kind::kReal:
      return std::nullopt;
    case ProcFile::Kind::kMadeUp:
      return S_IFREG | 0444;
    case ProcFile::Kind::kFolder:
      return S_IFDIR | 0555;
    default:
      record_missing(machine, thread, path);
      throw CallError{ENOENT};
  }
}

// ---- Listings.

struct ListedName {
  off_t next;  // the folder's position after it
  std::string name;
  unsigned char type;
};

// As on ext4, the order is that of a hash, and so is a position.
std::vector<ListedName> names_after(const Machine& machine, const Fd& folder, off_t position) {
  const std::unique_ptr<DIR, int (*)(DIR*)> listing(
      ::fdopendir(::openat(folder.get(), ".", O_RDONLY | O_CLOEXEC)), ::closedir);
  if (listing == nullptr) throw CallError{ENOENT};
  std::vector<ListedName> names;
  while (const dirent* entry = ::readdir(listing.get())) {
    const std::string name = entry->d_name;
    const auto next =
        static_cast<off_t>((hash_mix(machine.boot_id, std::hash<std::string>{}(name)) >> 2) + 1);
    if (next > position) names.push_back({next, name, entry->d_type});
  }
  std::ranges::sort(names, {}, &ListedName::next);
  return names;
}

Attempt list_disk_folder(Machine& machine, Thread& thread, const Fd& folder) {
  const std::size_t room = static_cast<unsigned>(thread.integer(2));
  std::string records;
  off_t position = ::lseek(folder.get(), 0, SEEK_CUR);
  for (const auto& [next, name, type] : names_after(machine, folder, position)) {
    const std::size_t size = (offsetof(dirent64, d_name) + name.size() + 8) / 8 * 8;
    if (records.empty() && size > room) return thread.answer(-EINVAL);
    if (records.size() + size > room) break;
    struct stat file {};
    ::fstatat(folder.get(), name.c_str(), &file, AT_SYMLINK_NOFOLLOW);
    dirent64 record{shown_number(machine, file, [] { return std::string("/"); }),
                    next,
                    static_cast<unsigned short>(size),
                    type,
                    {}};
    name.copy(record.d_name, sizeof record.d_name - 1);
    records += bytes_of(record).substr(0, size);
    position = next;
  }
  thread.write(thread.argument(1), records);
  ::lseek(folder.get(), position, SEEK_SET);
  return thread.answer(std::ssize(records));
}

// Gives the names that the kernel has listed the numbers that stat() shows.
void renumber(Machine& machine, const Thread& thread, const Fd& folder, std::string& records) {
  for (std::size_t at = 0; at < records.size();) {
    dirent64 record{};
    records.copy(reinterpret_cast<char*>(&record), sizeof record, at);
    struct stat file {};
    const bool exists = ::fstatat(folder.get(), record.d_name, &file, AT_SYMLINK_NOFOLLOW) == 0;
    const auto path = [&] { return thread.resolve(thread.integer(0), record.d_name); };
    records.replace(at, sizeof record.d_ino,
                    bytes_of(exists ? shown_number(machine, file, path) : ino_t{1}));
    at += record.d_reclen;
  }
}

// ---- Times and attributes.

Disk::Times times_asked_for(const Machine& machine, const Thread& thread) {
  constexpr long kMaxSeconds = 9'000'000'000;
  const long call = thread.number();
  const Address address = thread.argument(call == SYS_utimensat ? 2 : 1);
  const auto time = [&](std::size_t index) -> std::optional<Nanoseconds> {
    if (address == 0) return machine.clock.wall();
    const timespec asked = call == SYS_utime
                               ? timespec{thread.get<time_t>(address + index * sizeof(time_t)), 0}
                               : thread.get<timespec>(address + index * sizeof(timespec));
    if (call == SYS_utimensat && asked.tv_nsec == UTIME_OMIT) return std::nullopt;
    if (call == SYS_utimensat && asked.tv_nsec == UTIME_NOW) return machine.clock.wall();
    return std::clamp(asked.tv_sec, -kMaxSeconds, kMaxSeconds) * kSecond +
           asked.tv_nsec * (call == SYS_utimes ? kMicrosecond : 1);
  };
  return {time(0), time(1)};
}

// For getxattr() and listxattr(), whose buffer has the size 0 to ask for the size.
long give_attribute(const Thread& thread, std::size_t index, const std::string& value) {
  const std::size_t room = thread.argument(index + 1);
  if (room != 0 && room < value.size()) return -ERANGE;
  if (room != 0) thread.write(thread.argument(index), value);
  return std::ssize(value);
}

// Tools that copy a file try to set the attributes of the system, such as its access list.
Attempt set_attribute(Machine& machine, Thread& thread, const struct stat& file,
                      const std::string& name) {
  const bool exists = machine.disk.attributes(file).contains(name);
  if (!name.starts_with("user."))
    return machine.refusals.refuse(thread, Refusal::kProbe, "the attribute " + name, EOPNOTSUPP);
  if (!S_ISREG(file.st_mode) && !S_ISDIR(file.st_mode)) return thread.answer(-EPERM);
  if (thread.argument(3) > XATTR_SIZE_MAX) return thread.answer(-E2BIG);
  if ((thread.integer(4) & (exists ? XATTR_CREATE : XATTR_REPLACE)) != 0)
    return thread.answer(exists ? -EEXIST : -ENODATA);
  machine.disk.set_attribute(file, name, thread.read(thread.argument(2), thread.argument(3)));
  return thread.answer(0);
}

}  // namespace

Attempt stat_call(Machine& machine, Thread& thread) {
  const bool at_folder = thread.number() == SYS_newfstatat;
  const Address address = thread.argument(at_folder ? 2 : 1);
  std::optional<PathArgument> named;
  if (thread.number() != SYS_fstat && thread.argument(at_folder ? 1 : 0) != 0)
    named.emplace(thread, at_folder ? 1 : 0, at_folder);
  const bool is_of_descriptor =
      !named || (at_folder && named->asked.empty() && (thread.integer(3) & AT_EMPTY_PATH) != 0);
  struct stat file {};
  if (is_of_descriptor && thread.integer(0) != AT_FDCWD) {
    file = thread.borrow(thread.integer(0)).status();
  } else if (const auto mode = named ? mode_in_proc(machine, thread, *named) : std::nullopt) {
    ::stat("/proc", &file);
    file.st_mode = *mode;
    file.st_nlink = 1;  // that of /proc counts the real computer's processes
    file.st_ino = std::hash<std::string>{}(named->path);
  } else if (const long result = thread.execute(); result != 0) {
    if (result == -ENOENT && named) record_missing(machine, thread, named->asked);
    return thread.answer(result);
  } else {
    file = thread.get<struct stat>(address);
  }
  fix_times(machine, file);
  file.st_ino = shown_number(
      machine, file, [&] { return named ? named->path : thread.resolve(thread.integer(0), ""); });
  file.st_dev = machine.number_of(file.st_dev, 0);
  if (S_ISDIR(file.st_mode)) {
    file.st_nlink = 1;
    file.st_size = file.st_blksize;
    file.st_blocks = 0;
  }
  thread.put(address, file);
  return thread.answer(0);
}

Attempt access_call(Machine& machine, Thread& thread) {
  const std::size_t index = thread.number() == SYS_access ? 0 : 1;
  if (!mode_in_proc(machine, thread, PathArgument(thread, index, index != 0)))
    return thread.proceed();
  return thread.answer((thread.integer(index + 1) & W_OK) != 0 ? -EACCES : 0);
}

// The link of a descriptor names a socket or a pipe by the number of its inode.
Attempt readlink_call(Machine& machine, Thread& thread) {
  const std::size_t index = thread.number() == SYS_readlink ? 0 : 1;
  const PathArgument link(thread, index, index != 0);
  struct stat file {};
  const bool may_be_open =
      link.asked.starts_with("/dev/fd/") || !path_in_proc(machine, thread, link).empty();
  if (!may_be_open || ::stat(link.path.c_str(), &file) < 0 ||
      (!S_ISSOCK(file.st_mode) && !S_ISFIFO(file.st_mode))) {
    return thread.proceed();
  }
  const long size = or_throw(thread.execute());
  const Address buffer = thread.argument(index + 1);
  if (thread.get<char>(buffer) == '/') return thread.answer(size);
  std::string text = std::format("{}:[{}]", S_ISSOCK(file.st_mode) ? "socket" : "pipe",
                                 machine.number_of(file.st_dev, file.st_ino));
  text.resize(std::min<std::size_t>(text.size(), static_cast<unsigned>(thread.integer(index + 2))));
  thread.write(buffer, text);
  return thread.answer(std::ssize(text));
}

// The watchdog's interrupt would cut the kernel's listing short.
Attempt list_call(Machine& machine, Thread& thread) {
  const Fd folder = thread.borrow(thread.integer(0));
  const struct stat status = folder.status();
  if (S_ISDIR(status.st_mode) && status.st_dev == machine.sandbox.disk &&
      (folder.flags() & O_PATH) == 0)
    return list_disk_folder(machine, thread, folder);
  const long size = or_throw(thread.execute());
  if (machine.is_in_proc(status) || ::faccessat(folder.get(), ".", W_OK, 0) == 0) {
    std::string records = thread.read(thread.argument(1), static_cast<std::size_t>(size));
    renumber(machine, thread, folder, records);
    thread.write(thread.argument(1), records);
  }
  return thread.answer(size);
}

Attempt utime_call(Machine& machine, Thread& thread) {
  const bool at_folder = thread.number() == SYS_utimensat;
  const bool named = !at_folder || thread.argument(1) != 0;
  const std::string path = named ? PathArgument(thread, at_folder ? 1 : 0, at_folder).path
                                 : thread.resolve(thread.integer(0), "");
  check_existing_file(machine, thread, path);
  or_throw(thread.execute());
  struct stat file {};
  ::fstatat(AT_FDCWD, path.c_str(), &file,
            at_folder && named ? thread.integer(3) & AT_SYMLINK_NOFOLLOW : 0);
  machine.disk.set_times(file, times_asked_for(machine, thread));
  return thread.answer(0);
}

// A tmpfs has attributes only since Linux 6.6, so the supervisor keeps them.
Attempt xattr_call(Machine& machine, Thread& thread) {
  const std::string call = name_of_call(thread.number());
  const bool of_link = call.starts_with('l') && call != "listxattr";
  if (call.starts_with('f')) thread.borrow(thread.integer(0));
  const std::string path = call.starts_with('f') ? thread.resolve(thread.integer(0), "")
                                                 : PathArgument(thread, 0, false).path;
  struct stat file {};
  or_throw(
      result_or_errno(::fstatat(AT_FDCWD, path.c_str(), &file, of_link ? AT_SYMLINK_NOFOLLOW : 0)));
  const Disk::Attributes& attributes = machine.disk.attributes(file);
  if (call.ends_with("listxattr")) {
    std::string names;
    for (const auto& [name, value] : attributes) names.append(name).push_back('\0');
    return thread.answer(give_attribute(thread, 1, names));
  }
  const std::string name = thread.read_path(thread.argument(1));
  if (name.empty() || name.size() > XATTR_NAME_MAX) return thread.answer(-ERANGE);
  if (call.ends_with("setxattr")) {
    check_existing_file(machine, thread, path);
    if (::access(path.c_str(), W_OK) < 0 && errno == EROFS) return thread.answer(-EROFS);
    return set_attribute(machine, thread, file, name);
  }
  if (!attributes.contains(name)) return thread.answer(-ENODATA);
  if (call.ends_with("getxattr"))
    return thread.answer(give_attribute(thread, 2, attributes.at(name)));
  machine.disk.set_attribute(file, name, std::nullopt);
  return thread.answer(0);
}

}  // namespace synchrodb::supervisor
