// Opening files, and changing names and modes.
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <format>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/guest/embedded.h"
#include "sim/systems/programs/supervisor/handlers/paths.h"
#include "sim/systems/programs/supervisor/handlers/transfers.h"
#include "sim/systems/programs/supervisor/proc_files.h"

namespace synchrodb::supervisor {
namespace {

std::string path_argument(const Thread& thread, std::size_t index, bool at_folder) {
  return PathArgument(thread, index, at_folder).path;
}

// Nothing: the kernel's own file serves. A process may write to its files, to no effect.
std::optional<Attempt> open_in_proc(Machine& machine, Thread& thread, const std::string& path,
                                    int flags) {
  constexpr const char* kMadeUp = "/dev/.made-up";
  const ProcFile file = find_proc_file(machine, thread, path);
  if (file.kind == ProcFile::Kind::kReal) {
    machine.has_opened_proc = true;
    return std::nullopt;
  }
  if (file.kind != ProcFile::Kind::kMadeUp) {
    record_missing(machine, thread, path);
    return thread.answer(-ENOENT);
  }
  if ((flags & O_ACCMODE) != O_RDONLY && path.starts_with("/proc/sys/"))
    return thread.answer(-EACCES);
  write_file(kMadeUp, file.contents());
  thread.write(kScratchAddress, {kMadeUp, std::strlen(kMadeUp) + 1});
  const auto kept = static_cast<unsigned>(flags & (O_ACCMODE | O_CLOEXEC | O_DIRECTORY));
  const long result = thread.execute(SYS_open, {kScratchAddress, kept});
  ::unlink(kMadeUp);
  return thread.answer(result);
}

void check_installed(Machine& machine, const Thread& thread, const std::string& path,
                     const struct stat& file) {
  // A named pipe would lead to a process outside.
  if (S_ISFIFO(file.st_mode)) {
    machine.refusals.record(thread, Refusal::kProbe, "the named pipe " + path, EACCES);
    throw CallError{EACCES};
  }
  if (S_ISCHR(file.st_mode)) return;
  const std::string real = path.starts_with("/proc/") ? canonical_path(path) : path;
  if (!real.starts_with("/proc/")) machine.report_installed(real, file);
}

// Reports a change that the read-only mount of `place` is going to refuse. The program may catch
// that error, and must not be blamed for what follows. Python only tries to write its compiled
// files.
void report_if_read_only(Machine& machine, const Thread& thread, const std::string& path,
                         const std::string& place) {
  if (::access(place.c_str(), W_OK) == 0 || errno != EROFS) return;
  const std::string real = canonical_path(path);
  if (real.contains("/__pycache__")) return;
  machine.refusals.record(thread, Refusal::kData, "a change of the real file " + real, EROFS);
}

std::string folder_of(const std::filesystem::path& path) {
  return (path.has_filename() ? path : path.parent_path()).parent_path();
}

void check_existing_name(Machine& machine, const Thread& thread, const std::string& path) {
  if (::access(path.c_str(), F_OK) == 0)
    report_if_read_only(machine, thread, path, folder_of(path));
}

void check_new_name(Machine& machine, const Thread& thread, const std::string& path) {
  if (::access(path.c_str(), F_OK) != 0)
    report_if_read_only(machine, thread, path, folder_of(path));
}

// Has the kernel change a name on the disk, and then tells `report`.
template <class Report>
Attempt change_disk(Machine& machine, Thread& thread, Report report) {
  const long result = thread.execute();
  if (result >= 0) report();
  if (result == -EXDEV) {
    machine.refusals.record(thread, Refusal::kProbe, "a link to a file of another mount", EXDEV);
  }
  return thread.answer(result);
}

// Has the kernel change a file that is not on the simulated disk. An overlay cannot rename a folder
// of the original, nor copy a file of another user or group. Before Linux 6.6 it cannot make a
// folder in the place of one that it has removed. And the machine has more mounts than a real one.
long change_elsewhere(Machine& machine, Thread& thread, const std::string& path) {
  const long result = thread.execute();
  if (result == -EXDEV || result == -EOVERFLOW || result == -EIO || result == -EBUSY) {
    const int error = static_cast<int>(-result);
    machine.refusals.record(thread, Refusal::kProbe,
                            std::format("{} of {}, which is an overlay's or on another mount",
                                        name_of_call(thread.number()), canonical_path(path)),
                            error);
  }
  return result;
}

// A file that is not on the simulated disk only gets its time.
Attempt create_elsewhere(Machine& machine, Thread& thread, const std::string& path) {
  check_new_name(machine, thread, path);
  const long descriptor = change_elsewhere(machine, thread, path);
  if (descriptor >= 0) {
    machine.disk.touch(thread.borrow(static_cast<int>(descriptor)).status());
  }
  return thread.answer(descriptor);
}

// Older kernels allow none on an overlay.
Attempt create_unnamed(Machine& machine, Thread& thread, const std::string& folder) {
  check_existing_file(machine, thread, folder);
  const long result = thread.execute();
  if (result == -EOPNOTSUPP)
    return machine.refusals.refuse(thread, Refusal::kProbe, "O_TMPFILE in " + folder, EOPNOTSUPP);
  if (result >= 0) machine.disk.on_unnamed(thread.borrow(static_cast<int>(result)).status());
  return thread.answer(result);
}

// The simulator empties the file, in its turn among the file's other changes.
Attempt open_and_truncate(Machine& machine, Thread& thread, const PathArgument& path, int flags) {
  const Address name = thread.argument(thread.number() == SYS_openat ? 1 : 0);
  const long descriptor =
      or_throw(thread.execute(SYS_openat, {static_cast<unsigned>(path.folder), name,
                                           static_cast<unsigned>(flags & ~O_TRUNC)}));
  machine.disk.resize(thread.borrow(static_cast<int>(descriptor)).reopen(O_WRONLY), 0, false,
                      when_done(machine, thread, [descriptor](long) { return descriptor; }));
  return thread.wait_until({});
}

Attempt create_file(Machine& machine, Thread& thread, const std::string& path) {
  const std::string entry = machine.disk.entry_of(path);
  if (entry.empty()) return create_elsewhere(machine, thread, path);
  if (struct stat link{}; ::lstat(path.c_str(), &link) == 0) {
    machine.refusals.record(thread, Refusal::kDurability, "creating a file through a link");
  }
  return change_disk(machine, thread, [&] { machine.disk.on_created(entry, path); });
}

void note_device(Machine& machine, const Thread& thread, const std::string& path, int flags) {
  if (path == "/dev/ptmx") machine.processes.expect_signals_of_kernel();
  if ((flags & O_CREAT) == 0 && ::faccessat(AT_FDCWD, path.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) < 0)
    record_missing(machine, thread, path);
}

}  // namespace

PathArgument::PathArgument(const Thread& thread, std::size_t index, bool at_folder)
    : folder(at_folder ? thread.integer(index - 1) : AT_FDCWD),
      asked(thread.read_path(thread.argument(index))),
      path(thread.resolve(folder, asked)) {}

std::string canonical_path(const std::string& path) {
  std::error_code missing;
  return std::filesystem::weakly_canonical(path, missing);
}

std::string path_in_proc(const Machine& machine, const Thread& thread, const PathArgument& path) {
  std::string whole = path.asked;
  if (!whole.starts_with('/') && !whole.empty() && machine.has_opened_proc) {
    std::error_code closed;
    whole = std::filesystem::read_symlink(thread.resolve(path.folder, ""), closed) / whole;
  }
  if (whole != "/proc" && !whole.starts_with("/proc/")) return "";
  return std::filesystem::path(whole).lexically_normal();
}

void record_missing(Machine& machine, const Thread& thread, const std::string& path) {
  if (const std::optional<Refusal> kind = refusal_of_missing(path)) {
    machine.refusals.record(thread, *kind, path, ENOENT);
  }
}

void check_existing_file(Machine& machine, const Thread& thread, const std::string& path) {
  report_if_read_only(machine, thread, path, path);
}

Attempt open_call(Machine& machine, Thread& thread) {
  const bool at_folder = thread.number() == SYS_openat;
  const std::size_t index = at_folder ? 1 : 0;
  const int flags =
      thread.number() == SYS_creat ? O_CREAT | O_TRUNC | O_WRONLY : thread.integer(index + 1);
  const PathArgument argument(thread, index, at_folder);
  const auto& [folder, asked, path] = argument;
  if ((flags & O_DIRECT) != 0) {
    machine.has_direct_files = true;
    if (stop_at(thread, {SYS_pread64, SYS_preadv})) return thread.repeat();
  }
  if (const std::string in_proc = path_in_proc(machine, thread, argument); !in_proc.empty()) {
    if (const auto opened = open_in_proc(machine, thread, in_proc, flags)) return *opened;
  }
  if (asked.starts_with("/dev/") || asked.starts_with("/sys/"))
    note_device(machine, thread, asked, flags);
  const bool is_open_or_device = asked.starts_with("/dev/") || asked.starts_with("/proc/self/fd");
  if (asked.empty() || (is_open_or_device && (flags & O_TRUNC) == 0)) return thread.proceed();

  if ((flags & O_TMPFILE) == O_TMPFILE) return create_unnamed(machine, thread, path);
  struct stat file {};
  if (::stat(path.c_str(), &file) < 0)
    return (flags & O_CREAT) == 0 ? thread.proceed() : create_file(machine, thread, path);
  // A program that has changed its folder to /proc comes here unannounced.
  if (machine.is_in_proc(file) && !std::exchange(machine.has_opened_proc, true))
    return open_call(machine, thread);
  if (!is_open_or_device && !machine.sandbox.writable.contains(file.st_dev)) {
    check_installed(machine, thread, path, file);
    const bool writes = (flags & (O_WRONLY | O_RDWR | O_TRUNC)) != 0;
    if (writes && S_ISREG(file.st_mode)) {
      check_existing_file(machine, thread, path);
      return thread.answer(change_elsewhere(machine, thread, path));
    }
  }
  const bool truncates = (flags & O_TRUNC) != 0 && S_ISREG(file.st_mode) && file.st_size > 0;
  if (!truncates || machine.disk.id_of(file) == 0) return thread.proceed();
  return open_and_truncate(machine, thread, argument, flags);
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
    check_new_name(machine, thread, path);
    return thread.answer(change_elsewhere(machine, thread, path));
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
    check_existing_name(machine, thread, old_path);
    check_existing_name(machine, thread, new_path);
    check_new_name(machine, thread, new_path);
    return thread.answer(change_elsewhere(machine, thread, old_path));
  }
  const bool exchanges =
      thread.number() == SYS_renameat2 && (thread.integer(4) & RENAME_EXCHANGE) != 0;
  return change_disk(machine, thread, [&] { machine.disk.on_renamed(from, to, exchanges); });
}

Attempt remove_call(Machine& machine, Thread& thread) {
  const bool at_folder = thread.number() == SYS_unlinkat;
  const std::string path = path_argument(thread, at_folder ? 1 : 0, at_folder);
  const std::string entry = machine.disk.entry_of(path);
  if (entry.empty()) {
    check_existing_name(machine, thread, path);
    return thread.answer(change_elsewhere(machine, thread, path));
  }
  return change_disk(machine, thread, [&] { machine.disk.on_removed(entry); });
}

Attempt chmod_call(Machine& machine, Thread& thread) {
  const bool at_folder = thread.number() == SYS_fchmodat;
  const std::string path = thread.number() == SYS_fchmod
                               ? thread.resolve(thread.integer(0), "")
                               : path_argument(thread, at_folder ? 1 : 0, at_folder);
  check_existing_file(machine, thread, path);
  return change_disk(machine, thread, [&] { machine.disk.on_mode_changed(path); });
}

// The kernel calls the ids of other users invalid, since the machine has only one.
Attempt chown_call(Machine& /*machine*/, Thread& thread) {
  const long result = thread.execute();
  return thread.answer(result == -EINVAL ? -EPERM : result);
}

}  // namespace synchrodb::supervisor
