// What the simulator's disk decides on: writes, sizes, syncs and free space.
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <format>
#include <sstream>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/handlers/paths.h"
#include "sim/systems/programs/supervisor/handlers/transfers.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kDirectAlignment = 512;
// ext4 allows no larger file.
constexpr off_t kLargestFile = (off_t{1} << 44) - kPageBytes;

struct statfs describe_disk(std::int64_t free, std::int64_t all) {
  struct statfs disk {};
  disk.f_type = EXT4_SUPER_MAGIC;
  disk.f_bsize = disk.f_frsize = kPageBytes;
  disk.f_blocks = static_cast<fsblkcnt_t>(all / kPageBytes);
  disk.f_bfree = disk.f_bavail = static_cast<fsblkcnt_t>(free / kPageBytes);
  disk.f_files = 1 << 24;
  disk.f_ffree = 1 << 23;
  disk.f_namelen = 255;
  return disk;
}

// Whether the kernel does it all, or refuses it. Before Linux 6.11, a signal ends fallocate there.
bool is_left_to_kernel(const Machine& machine, const Fd& file) {
  const struct stat status = file.status();
  return machine.disk.id_of(status) == 0 || !S_ISREG(status.st_mode) ||
         (file.flags() & O_ACCMODE) == O_RDONLY;
}

struct MappedRange {
  dev_t device;
  ino_t inode;
  off_t offset;
  off_t length;
};

// The parts of files that lie in this memory, shared.
std::vector<MappedRange> mapped_ranges(const Thread& thread, Address begin, Address end) {
  std::vector<MappedRange> ranges;
  std::istringstream maps(read_file(std::format("/proc/{}/maps", thread.id())));
  for (std::string line; std::getline(maps, line);) {
    if (!line.contains("s ")) continue;
    Address from = 0;
    Address to = 0;
    Address offset = 0;
    unsigned high = 0;
    unsigned low = 0;
    ino_t inode = 0;
    std::string permissions;
    char separator = 0;
    std::istringstream(line) >> std::hex >> from >> separator >> to >> permissions >> offset >>
        high >> separator >> low >> std::dec >> inode;
    if (!permissions.ends_with('s') || to <= begin || end <= from) continue;
    const Address first = std::max(from, begin);
    ranges.push_back({makedev(high, low), inode, static_cast<off_t>(offset + first - from),
                      static_cast<off_t>(std::min(to, end) - first)});
  }
  return ranges;
}

}  // namespace

Disk::Done when_done(Machine& machine, Thread& thread, std::function<long(long)> then) {
  thread.call->after_disk = std::move(then);
  return [&machine, id = thread.id()](long result) {
    Thread* waiter = machine.processes.find_thread(id);
    if (waiter == nullptr || !waiter->call) return;
    waiter->call->disk_result = result;
    waiter->wake();
  };
}

int write_flags(const Fd& file, int file_flags) {
  return file.flags() | ((file_flags & RWF_APPEND) != 0 ? O_APPEND : 0) |
         ((file_flags & RWF_DSYNC) != 0 ? O_DSYNC : 0) |
         ((file_flags & RWF_SYNC) != 0 ? O_SYNC : 0);
}

void check_alignment(const Fd& file, const Transfer& transfer) {
  auto bits = static_cast<std::size_t>(transfer.offset.value_or(::lseek(file.get(), 0, SEEK_CUR)));
  for (const iovec& buffer : transfer.buffers)
    bits |= reinterpret_cast<std::size_t>(buffer.iov_base) | buffer.iov_len;
  if (size_of(transfer.buffers) > 0 && bits % kDirectAlignment != 0) throw CallError{EINVAL};
}

off_t size_limit(const Thread& thread) {
  rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
  ::prlimit(thread.process().id, RLIMIT_FSIZE, nullptr, &limit);
  return static_cast<off_t>(std::min<rlim_t>(limit.rlim_cur, kLargestFile));
}

void refuse_size(Machine& machine, const Thread& thread) {
  if (size_limit(thread) < kLargestFile)
    machine.processes.send_signal(thread.process(), thread.id(), SIGXFSZ);
  throw CallError{EFBIG};
}

void write_to_file(Machine& machine, const Thread& thread, FileWrite write, Disk::Done done) {
  const struct stat status = write.file.status();
  if (write.offset < 0 && write.offset) throw CallError{EINVAL};
  if (write.bytes.empty()) return done(0);
  const off_t offset = (write.flags & O_APPEND) != 0 ? status.st_size
                       : write.offset                ? *write.offset
                                                     : ::lseek(write.file.get(), 0, SEEK_CUR);
  const off_t room = size_limit(thread) - offset;
  if (room <= 0) refuse_size(machine, thread);
  write.bytes.resize(std::min(write.bytes.size(), static_cast<std::size_t>(room)));
  if (machine.disk.id_of(status) != 0) return machine.disk.write(std::move(write), std::move(done));
  const long written =
      result_or_errno(::pwrite(write.file.get(), write.bytes.data(), write.bytes.size(), offset));
  if (written > 0 && !write.offset) ::lseek(write.file.get(), offset + written, SEEK_SET);
  machine.disk.touch(status);
  if ((write.flags & O_DSYNC) != 0) record_sync_elsewhere(machine, thread, write.file);
  done(written);
}

void sync_file(Machine& machine, const Thread& thread, int descriptor, bool is_of_data,
               Disk::Done done) {
  const Fd file = thread.borrow(descriptor);
  const struct stat status = file.status();
  if ((file.flags() & O_PATH) != 0) throw CallError{EBADF};
  if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) throw CallError{EINVAL};
  if (const Disk::FileId id = machine.disk.id_of(status)) {
    return is_of_data ? machine.disk.sync_data(id, 0, 0, std::move(done))
                      : machine.disk.sync(id, std::move(done));
  }
  if (S_ISREG(status.st_mode)) record_sync_elsewhere(machine, thread, file);
  done(0);
}

// The next start will not find this file, and the program must not be blamed for that. Nobody
// expects /run to last. Until a program has read from another machine, no file holds what a client
// wrote.
void record_sync_elsewhere(Machine& machine, const Thread& thread, const Fd& file) {
  if (!machine.disk.simulated()) return;
  if (const struct stat status = file.status(); status.st_nlink == 0)
    return machine.disk.on_unnamed_synced(status.st_dev, status.st_ino, status.st_size);
  const std::string path = canonical_path("/proc/self/fd/" + std::to_string(file.get()));
  if (path.starts_with("/run/")) return;
  machine.refusals.record(thread,
                          machine.has_read_from_others ? Refusal::kDurability : Refusal::kHarmless,
                          "a sync of " + path + ", which is not on the machine's disk");
}

Attempt resize_call(Machine& machine, Thread& thread) {
  Fd file;
  if (thread.number() == SYS_truncate) {
    const std::string path = PathArgument(thread, 0, false).path;
    check_existing_file(machine, thread, path);
    file = Fd(::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  } else {
    file = thread.borrow(thread.integer(0));
  }
  const auto size = static_cast<off_t>(thread.argument(1));
  if (size < 0 || is_left_to_kernel(machine, file)) return thread.proceed_uninterrupted();
  if (size > size_limit(thread) && size > file.status().st_size) refuse_size(machine, thread);
  machine.disk.resize(std::move(file), size, false, when_done(machine, thread));
  return thread.wait_until({});
}

Attempt allocate_call(Machine& machine, Thread& thread) {
  constexpr int kPunchesHole = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
  Fd file = thread.borrow(thread.integer(0));
  const int mode = thread.integer(1);
  const auto offset = static_cast<off_t>(thread.argument(2));
  const auto length = static_cast<off_t>(thread.argument(3));
  const bool zeroes = mode == kPunchesHole || (mode & ~FALLOC_FL_KEEP_SIZE) == FALLOC_FL_ZERO_RANGE;
  const bool grows = (mode & FALLOC_FL_KEEP_SIZE) == 0;
  if (offset < 0 || length <= 0) return thread.answer(-EINVAL);
  if (!zeroes && (mode & ~FALLOC_FL_KEEP_SIZE) != 0) {
    return machine.refusals.refuse(thread, Refusal::kCall,
                                   std::format("fallocate with mode {}", mode), EOPNOTSUPP);
  }
  if (length > kLargestFile - offset) return thread.answer(-EFBIG);
  if (is_left_to_kernel(machine, file)) {  // a tmpfs cannot zero a range in one call
    Arguments arguments = thread.arguments();
    arguments[1] = zeroes ? kPunchesHole : arguments[1];
    const long result = thread.execute(SYS_fallocate, arguments);
    arguments[1] = 0;
    return thread.answer(result == 0 && zeroes && grows ? thread.execute(SYS_fallocate, arguments)
                                                        : result);
  }
  if (!zeroes && !grows) return thread.answer(0);
  if (grows && offset + length > size_limit(thread)) refuse_size(machine, thread);
  Disk::Done done = when_done(machine, thread);
  if (!zeroes) {
    machine.disk.resize(std::move(file), offset + length, true, std::move(done));
    return thread.wait_until({});
  }
  const auto kept = std::make_shared<Fd>(file.reopen(O_WRONLY));
  machine.disk.zero(std::move(file), offset, length, [=, &machine](long result) {
    if (result < 0 || !grows) return done(result);
    machine.disk.resize(std::move(*kept), offset + length, true, done);
  });
  return thread.wait_until({});
}

Attempt sync_call(Machine& machine, Thread& thread) {
  const long call = thread.number();
  if (call == SYS_fsync || call == SYS_fdatasync) {
    sync_file(machine, thread, thread.integer(0), call == SYS_fdatasync,
              when_done(machine, thread));
    return attempt_call(machine, thread);
  }
  const bool covers_disk =
      call == SYS_sync || thread.borrow(thread.integer(0)).status().st_dev == machine.sandbox.disk;
  if (!machine.disk.simulated() || !covers_disk) return thread.answer(0);
  machine.disk.sync(
      0, when_done(machine, thread, [call](long result) { return call == SYS_sync ? 0 : result; }));
  return thread.wait_until({});
}

// The kernel checks the arguments.
Attempt msync_call(Machine& machine, Thread& thread) {
  const long checked = thread.execute();
  if (checked < 0 || (thread.integer(2) & MS_SYNC) == 0) return thread.answer(checked);
  const Address end =
      thread.argument(0) + (thread.argument(1) + kPageBytes - 1) / kPageBytes * kPageBytes;
  std::vector<MappedRange> ranges = mapped_ranges(thread, thread.argument(0), end);
  for (const auto& [device, inode, offset, length] : ranges)
    machine.disk.on_unnamed_synced(device, inode, offset + length);
  std::erase_if(ranges, [&](const MappedRange& each) {
    return machine.disk.id_of_mapped(each.device, each.inode) == 0;
  });
  if (ranges.empty()) return thread.answer(0);
  const Disk::Done done = when_done(machine, thread);
  const auto progress = std::make_shared<std::pair<std::size_t, long>>(ranges.size(), 0);
  for (const auto& [device, inode, offset, length] : ranges) {
    machine.disk.sync_data(machine.disk.id_of_mapped(device, inode), offset, length,
                           [done, progress](long result) {
                             auto& [left, worst] = *progress;
                             worst = std::min(worst, result);
                             if (--left == 0) done(worst);
                           });
  }
  return thread.wait_until({});
}

// Only for shared mappings of files.
Attempt map_call(Machine& machine, Thread& thread) {
  const Fd file = thread.borrow(thread.integer(4));
  if (file.status().st_dev != machine.sandbox.disk || (file.flags() & O_ACCMODE) != O_RDWR)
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

// Every other file system but /proc seems large and half empty.
Attempt statfs_call(Machine& machine, Thread& thread) {
  constexpr std::int64_t kOtherBytes = std::int64_t{64} << 30;
  or_throw(thread.execute());
  const std::string path = thread.number() == SYS_statfs ? PathArgument(thread, 0, false).path
                                                         : thread.resolve(thread.integer(0), "");
  struct stat file {};
  ::stat(path.c_str(), &file);
  if (machine.is_in_proc(file)) {
    struct statfs empty = describe_disk(0, 0);
    empty.f_type = PROC_SUPER_MAGIC;
    thread.put(thread.argument(1), empty);
    return thread.answer(0);
  }
  const auto disk = std::make_shared<struct statfs>(describe_disk(kOtherBytes / 2, kOtherBytes));
  const Disk::Done done = when_done(machine, thread, [&thread, disk](long) {
    thread.put(thread.argument(1), *disk);
    return 0L;
  });
  if (machine.disk.simulated() && file.st_dev == machine.sandbox.disk) {
    machine.disk.ask_space([disk, done](std::int64_t free, std::int64_t all) {
      *disk = describe_disk(free, all);
      done(0);
    });
  } else {
    done(0);
  }
  return attempt_call(machine, thread);
}

}  // namespace synchrodb::supervisor
