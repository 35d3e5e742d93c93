// Opening files, and changing names, sizes and modes.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "sim/supervisor/calls.h"
#include "sim/supervisor/machine.h"
#include "sim/supervisor/proc_files.h"

namespace synchrodb::supervisor {
namespace {

// Above the numbers of the files on the disk that have no id, such as sockets.
constexpr ino_t kFirstDiskInode = 1 << 24;

// The supervisor's path for an argument. `at_folder`: the argument before it is a folder.
std::string path_argument(const Thread& thread, std::size_t index, bool at_folder) {
  return thread.resolve(at_folder ? thread.integer(index - 1) : AT_FDCWD,
                        thread.read_path(thread.argument(index)));
}

std::string canonical_path(const std::string& path) {
  std::error_code missing;
  return std::filesystem::weakly_canonical(path, missing);
}

Attempt open_made_up_file(Thread& thread, const std::string& path, int flags) {
  constexpr const char* kMadeUp = "/dev/.made-up";
  const std::optional<std::string> contents = made_up_proc_file(path, thread.process().id);
  if (!contents) return thread.answer(-ENOENT);
  write_file(kMadeUp, *contents);
  thread.write(kScratchAddress, {kMadeUp, std::strlen(kMadeUp) + 1});
  const long result =
      thread.execute(SYS_open, {kScratchAddress, static_cast<unsigned>(flags & O_CLOEXEC)});
  ::unlink(kMadeUp);
  return thread.answer(result);
}

void check_installed(Machine& machine, const std::string& path, const struct stat& file) {
  // A named pipe would lead to a process outside.
  if (S_ISFIFO(file.st_mode)) throw CallError{EACCES};
  if (S_ISCHR(file.st_mode)) return;
  const std::string real = path.starts_with("/proc/") ? canonical_path(path) : path;
  if (!real.starts_with("/proc/")) machine.report_installed(real, file);
}

// Reports a change that the read-only mount of `place` is going to refuse. The program may catch
// that error, and must not be blamed for what follows. Python only tries to write its compiled
// files.
void report_if_read_only(Machine& machine, const std::string& path, const std::string& place) {
  if (::access(place.c_str(), W_OK) == 0 || errno != EROFS) return;
  const std::string real = canonical_path(path);
  if (!real.contains("/__pycache__")) machine.report_refusal("a change of the real file " + real);
}

void check_existing_file(Machine& machine, const std::string& path) {
  report_if_read_only(machine, path, path);
}

std::string folder_of(const std::filesystem::path& path) {
  return (path.has_filename() ? path : path.parent_path()).parent_path();
}

void check_existing_name(Machine& machine, const std::string& path) {
  if (::access(path.c_str(), F_OK) == 0) report_if_read_only(machine, path, folder_of(path));
}

void check_new_name(Machine& machine, const std::string& path) {
  if (::access(path.c_str(), F_OK) != 0) report_if_read_only(machine, path, folder_of(path));
}

// Has the kernel change a name on the disk, and then tells `report`.
template <class Report>
Attempt change_disk(Machine& machine, Thread& thread, Report report) {
  if (machine.disk.busy()) return machine.disk.wait_until_free(thread);
  const long result = thread.execute();
  if (result >= 0) report();
  return thread.answer(result);
}

// A file that is not on the simulated disk only gets its time.
Attempt create_elsewhere(Machine& machine, Thread& thread, const std::string& path) {
  check_new_name(machine, path);
  const long descriptor = thread.execute();
  if (descriptor >= 0) {
    machine.disk.set_changed_at(thread.borrow(static_cast<int>(descriptor)).status(),
                                machine.clock.wall());
  }
  return thread.answer(descriptor);
}

void fix_status(Machine& machine, struct stat& file) {
  const bool own = machine.sandbox.writable.contains(file.st_dev);
  const bool has_name = S_ISREG(file.st_mode) || S_ISDIR(file.st_mode) || S_ISLNK(file.st_mode);
  // Installed files keep their times, by which Python judges its compiled ones.
  const std::optional<Nanoseconds> changed_at = machine.disk.changed_at(file);
  if (changed_at || own || !S_ISREG(file.st_mode) || file.st_nlink == 0) {
    file.st_mtim = to_timespec(changed_at.value_or(machine.booted));
  }
  file.st_atim = file.st_ctim = file.st_mtim;
  if (S_ISDIR(file.st_mode)) {
    file.st_nlink = 1;
    file.st_size = file.st_blksize;
    file.st_blocks = 0;
  }
  const auto number = [&](dev_t device, ino_t inode) {
    std::map<std::pair<dev_t, ino_t>, ino_t>& numbers = machine.inode_numbers;
    return numbers.try_emplace({device, inode}, numbers.size() + 1).first->second;
  };
  if (const Disk::FileId id = machine.disk.id_of(file)) {
    file.st_ino = kFirstDiskInode + id;  // the same after a restart
  } else if (!has_name || (!own && (file.st_nlink == 0 || file.st_size == 0))) {
    file.st_ino = number(file.st_dev, file.st_ino);
  }
  file.st_dev = number(file.st_dev, 0);
}

}  // namespace

Attempt open_call(Machine& machine, Thread& thread) {
  const bool at_folder = thread.number() == SYS_openat;
  const std::size_t index = at_folder ? 1 : 0;
  const int flags = thread.number() == SYS_creat ? O_CREAT | O_TRUNC : thread.integer(index + 1);
  const std::string asked = thread.read_path(thread.argument(index));
  if (is_hidden_part_of_proc(asked)) return open_made_up_file(thread, asked, flags);
  const bool is_open_or_device = asked.starts_with("/dev/") || asked.starts_with("/proc/self/fd");
  if (is_open_or_device && (flags & O_TRUNC) == 0) return thread.proceed();
  if ((flags & O_TMPFILE) == O_TMPFILE) return thread.answer(-EOPNOTSUPP);

  const std::string path = thread.resolve(at_folder ? thread.integer(0) : AT_FDCWD, asked);
  struct stat file {};
  if (::stat(path.c_str(), &file) < 0) {
    if ((flags & O_CREAT) == 0) return thread.proceed();
    const std::string entry = machine.disk.entry_of(path);
    if (entry.empty()) return create_elsewhere(machine, thread, path);
    if (::lstat(path.c_str(), &file) == 0) machine.report_refusal("creating a file through a link");
    return change_disk(machine, thread, [&] { machine.disk.on_created(entry, path); });
  }
  if (!is_open_or_device && !machine.sandbox.writable.contains(file.st_dev)) {
    check_installed(machine, path, file);
    const bool writes = (flags & (O_WRONLY | O_RDWR | O_TRUNC)) != 0;
    if (writes && S_ISREG(file.st_mode)) check_existing_file(machine, path);
  }
  const bool truncates = (flags & O_TRUNC) != 0 && S_ISREG(file.st_mode) && file.st_size > 0;
  if (!truncates || machine.disk.id_of(file) == 0) return thread.proceed();
  return change_disk(machine, thread, [&] { machine.disk.on_truncated(file); });
}

Attempt stat_call(Machine& machine, Thread& thread) {
  const Address address = thread.argument(thread.number() == SYS_newfstatat ? 2 : 1);
  struct stat file {};
  if (thread.number() == SYS_fstat) {
    file = thread.borrow(thread.integer(0)).status();
  } else if (const long result = thread.execute(); result != 0) {
    return thread.answer(result);
  } else {
    file = thread.get<struct stat>(address);
  }
  fix_status(machine, file);
  thread.put(address, file);
  return thread.answer(0);
}

Attempt create_call(Machine& machine, Thread& thread) {
  // Which argument is the new name, and whether a folder precedes it.
  static const std::map<long, std::pair<std::size_t, bool>> kNewName{
      {SYS_mkdir, {0, false}},   {SYS_mkdirat, {1, true}},  {SYS_mknod, {0, false}},
      {SYS_mknodat, {1, true}},  {SYS_link, {1, false}},    {SYS_linkat, {3, true}},
      {SYS_symlink, {1, false}}, {SYS_symlinkat, {2, true}}};
  const auto [index, at_folder] = kNewName.at(thread.number());
  const std::string path = path_argument(thread, index, at_folder);
  const std::string entry = machine.disk.entry_of(path);
  if (entry.empty()) {
    check_new_name(machine, path);
    return thread.proceed();
  }
  return change_disk(machine, thread, [&] { machine.disk.on_created(entry, path); });
}

Attempt rename_call(Machine& machine, Thread& thread) {
  const bool at_folder = thread.number() != SYS_rename;
  const std::string old_path = path_argument(thread, at_folder ? 1 : 0, at_folder);
  const std::string new_path = path_argument(thread, at_folder ? 3 : 1, at_folder);
  const std::string from = machine.disk.entry_of(old_path);
  const std::string to = machine.disk.entry_of(new_path);
  if (from.empty() || to.empty()) {
    check_existing_name(machine, old_path);
    check_existing_name(machine, new_path);
    check_new_name(machine, new_path);
    return thread.proceed();
  }
  if (thread.number() == SYS_renameat2 && (thread.integer(4) & ~RENAME_NOREPLACE) != 0) {
    return thread.answer(-EINVAL);  // as on file systems that cannot exchange names
  }
  return change_disk(machine, thread, [&] { machine.disk.on_renamed(from, to); });
}

Attempt remove_call(Machine& machine, Thread& thread) {
  const bool at_folder = thread.number() == SYS_unlinkat;
  const std::string path = path_argument(thread, at_folder ? 1 : 0, at_folder);
  const std::string entry = machine.disk.entry_of(path);
  if (entry.empty()) {
    check_existing_name(machine, path);
    return thread.proceed();
  }
  return change_disk(machine, thread, [&] { machine.disk.on_removed(entry); });
}

Attempt chmod_call(Machine& machine, Thread& thread) {
  const bool at_folder = thread.number() == SYS_fchmodat;
  const std::string path = thread.number() == SYS_fchmod
                               ? thread.resolve(thread.integer(0), "")
                               : path_argument(thread, at_folder ? 1 : 0, at_folder);
  check_existing_file(machine, path);
  return change_disk(machine, thread, [&] { machine.disk.on_mode_changed(path); });
}

Attempt resize_call(Machine& machine, Thread& thread) {
  Fd file = thread.number() == SYS_truncate
                ? Fd(::open(path_argument(thread, 0, false).c_str(), O_WRONLY | O_NONBLOCK))
                : thread.borrow(thread.integer(0));
  const struct stat status = file.status();
  if (machine.disk.id_of(status) == 0 || (file.flags() & O_ACCMODE) == O_RDONLY) {
    return thread.proceed();
  }
  if (machine.disk.busy()) return machine.disk.wait_until_free(thread);
  auto size = static_cast<std::int64_t>(thread.argument(1));
  if (thread.number() == SYS_fallocate) {
    if (thread.integer(1) != 0) {
      return thread.answer(thread.integer(1) == FALLOC_FL_KEEP_SIZE ? 0 : -EOPNOTSUPP);
    }
    size = std::max(status.st_size, static_cast<off_t>(thread.argument(2) + thread.argument(3)));
  }
  return size < 0 ? thread.answer(-EINVAL) : machine.disk.resize(thread, std::move(file), size);
}

Attempt sync_call(Machine& machine, Thread& thread) {
  const long call = thread.number();
  if (call != SYS_fsync && call != SYS_fdatasync) {
    const bool waits = call != SYS_msync || (thread.integer(2) & MS_SYNC) != 0;
    return waits && machine.disk.simulated() ? machine.disk.sync(thread, 0) : thread.answer(0);
  }
  const struct stat file = thread.borrow(thread.integer(0)).status();
  if (const Disk::FileId id = machine.disk.id_of(file)) return machine.disk.sync(thread, id);
  if (!S_ISREG(file.st_mode)) return thread.answer(S_ISDIR(file.st_mode) ? 0 : -EINVAL);
  // The next start will not find this file, and the program must not be blamed for that. Nobody
  // expects /run to last.
  const std::string path = canonical_path(thread.resolve(thread.integer(0), ""));
  const bool should_last = file.st_nlink > 0 && !path.starts_with("/run/");
  if (machine.disk.simulated() && should_last) {
    machine.report_refusal("a sync of " + path + ", which is not on the machine's disk");
  }
  return thread.answer(0);
}

// Only for shared mappings of files.
Attempt map_call(Machine& machine, Thread& thread) {
  const Fd file = thread.borrow(thread.integer(4));
  if (machine.disk.id_of(file.status()) == 0 || (file.flags() & O_ACCMODE) != O_RDWR)
    return thread.proceed();
  const long address = thread.execute();
  if (address >= 0) {
    machine.disk.on_mapped(file, static_cast<Address>(address), thread.argument(1),
                           (thread.integer(2) & PROT_WRITE) != 0);
  }
  return thread.answer(address);
}

// Only where memory becomes writable.
Attempt protect_call(Machine& machine, Thread& thread) {
  machine.disk.on_made_writable(thread.argument(0), thread.argument(1));
  return thread.proceed();
}

Attempt utime_call(Machine& machine, Thread& thread) {
  const bool named = thread.argument(1) != 0;
  struct stat file {};
  ::stat((named ? path_argument(thread, 1, true) : thread.resolve(thread.integer(0), "")).c_str(),
         &file);
  const Address modified = thread.argument(2) + sizeof(timespec);
  const long asked = thread.argument(2) == 0 ? UTIME_NOW : thread.get<timespec>(modified).tv_nsec;
  if (asked != UTIME_OMIT) {
    machine.disk.set_changed_at(
        file, asked == UTIME_NOW ? machine.clock.wall() : thread.get_duration(modified));
  }
  return thread.proceed();
}

}  // namespace synchrodb::supervisor
