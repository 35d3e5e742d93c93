#include "sim/systems/programs/supervisor/threads/call_text.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <climits>
#include <format>
#include <map>

#include "sim/systems/programs/supervisor/threads/endpoint.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kMaxShownBytes = 512;
constexpr std::size_t kMaxSummedBytes = 1 << 20;
constexpr long kMaxErrno = 4'095;

// A letter for each argument that a call has:
//   d  an int          l  a long             x  flags or an address    o  a mode
//   p  a path          f  a folder           s  a signal               t  a timespec
//   a  a socket's address, before its size   _  one that is not shown
// These are not shown, but go into the checksum:
//   B  as many bytes as the result says      V  the same in iovecs     M  the same in a msghdr
//   S  a struct stat   E  epoll_events       P  pollfds                W  an int
struct CallSignature {
  std::string_view letters;
  std::vector<long> numbers;
};

std::map<long, std::string_view> make_signatures() {
  // clang-format off
  const std::vector<CallSignature> rows{
      {"", {SYS_getpid, SYS_gettid, SYS_getppid, SYS_getpgrp, SYS_setsid, SYS_getuid, SYS_geteuid,
            SYS_getgid, SYS_getegid, SYS_fork, SYS_vfork, SYS_pause, SYS_sched_yield, SYS_sync,
            SYS_rt_sigreturn}},
      {"d", {SYS_close, SYS_pidfd_open, SYS_io_setup, SYS_dup, SYS_fsync, SYS_fdatasync,
             SYS_syncfs, SYS_fchdir, SYS_exit,
             SYS_exit_group, SYS_alarm, SYS_getpgid, SYS_getsid, SYS_getsockname, SYS_getpeername,
             SYS_accept, SYS_fstatfs, SYS_clock_gettime, SYS_setitimer, SYS_timer_create,
             SYS_timer_settime, SYS_timerfd_create, SYS_timerfd_settime, SYS_signalfd4,
             SYS_select, SYS_pselect6, SYS_rt_sigprocmask, SYS_prctl, SYS_getrusage}},
      {"dd", {SYS_dup2, SYS_listen, SYS_shutdown, SYS_flock, SYS_setpgid, SYS_fcntl, SYS_shmctl,
              SYS_prlimit64, SYS_waitid, SYS_close_range}},
      {"d_d", {SYS_semop, SYS_semtimedop}},
      {"d_dx", {SYS_sendmmsg, SYS_recvmmsg}},
      {"d_d_lx", {SYS_splice, SYS_copy_file_range}},
      {"xl", {SYS_io_submit, SYS_io_getevents}},
      {"ddd", {SYS_semctl, SYS_semget, SYS_dup3, SYS_epoll_ctl, SYS_getsockopt, SYS_setsockopt}},
      {"dxd", {SYS_socket, SYS_socketpair}},
      {"dx", {SYS_ioctl, SYS_eventfd2, SYS_shmat}},
      {"d__x", {SYS_accept4}},
      {"da", {SYS_bind, SYS_connect}},
      {"dBl", {SYS_read, SYS_write}},
      {"d_l", {SYS_getdents64}},
      {"dBll", {SYS_pread64, SYS_pwrite64}},
      {"dBlx", {SYS_recvfrom, SYS_sendto}},
      {"dVd", {SYS_readv, SYS_writev}},
      {"dVdl", {SYS_preadv, SYS_pwritev}},
      {"dVdl_x", {SYS_preadv2, SYS_pwritev2}},
      {"dMx", {SYS_recvmsg, SYS_sendmsg}},
      {"dd_l", {SYS_sendfile}},
      {"Bl", {SYS_getrandom, SYS_getcwd}},
      {"dld", {SYS_lseek}},
      {"dl", {SYS_ftruncate}},
      {"dxll", {SYS_fallocate}},
      {"dllx", {SYS_sync_file_range, SYS_fadvise64}},
      {"do", {SYS_fchmod}},
      {"o", {SYS_umask}},
      {"p", {SYS_chdir, SYS_unlink, SYS_rmdir, SYS_execve, SYS_statfs, SYS_chown, SYS_lchown,
             SYS_utime, SYS_utimes, SYS_memfd_create, SYS_getxattr, SYS_lgetxattr, SYS_listxattr,
             SYS_llistxattr, SYS_setxattr}},
      {"po", {SYS_mkdir, SYS_chmod, SYS_creat, SYS_access, SYS_mknod}},
      {"px", {SYS_open}},
      {"pl", {SYS_truncate}},
      {"pp", {SYS_rename, SYS_link, SYS_symlink}},
      {"pS", {SYS_stat, SYS_lstat}},
      {"dS", {SYS_fstat}},
      {"pB", {SYS_readlink}},
      {"dp", {SYS_inotify_add_watch}},
      {"fp", {SYS_execveat, SYS_statx, SYS_openat2, SYS_utimensat, SYS_fchownat}},
      {"fpx", {SYS_openat, SYS_unlinkat}},
      {"fpo", {SYS_mkdirat, SYS_fchmodat, SYS_faccessat, SYS_faccessat2, SYS_mknodat}},
      {"fpSx", {SYS_newfstatat}},
      {"fpB", {SYS_readlinkat}},
      {"fpfp", {SYS_renameat, SYS_renameat2, SYS_linkat}},
      {"pfp", {SYS_symlinkat}},
      {"x", {SYS_brk, SYS_clone, SYS_shmdt, SYS_epoll_create1}},
      {"_x", {SYS_pipe2}},
      {"xl", {SYS_munmap, SYS_mlock, SYS_munlock}},
      {"xlx", {SYS_mprotect, SYS_madvise, SYS_msync}},
      {"xllx", {SYS_mremap}},
      {"xlxxdl", {SYS_mmap}},
      {"dlo", {SYS_shmget}},
      {"xdd", {SYS_futex}},
      {"dEdd", {SYS_epoll_wait, SYS_epoll_pwait}},
      {"dEdt", {SYS_epoll_pwait2}},
      {"Pdd", {SYS_poll}},
      {"Pdt", {SYS_ppoll}},
      {"t", {SYS_nanosleep}},
      {"dxt", {SYS_clock_nanosleep}},
      {"dWx", {SYS_wait4}},
      {"s", {SYS_rt_sigaction}},
      {"ds", {SYS_kill, SYS_pidfd_send_signal, SYS_tkill, SYS_rt_sigqueueinfo}},
      {"dds", {SYS_tgkill, SYS_rt_tgsigqueueinfo}}};
  // clang-format on
  std::map<long, std::string_view> signatures;
  for (const CallSignature& row : rows) {
    for (const long number : row.numbers) signatures[number] = row.letters;
  }
  return signatures;
}

// Nothing: the table does not have this call.
std::optional<std::string_view> signature_of(long number) {
  static const std::map<long, std::string_view> kSignatures = make_signatures();
  const auto found = kSignatures.find(number);
  return found == kSignatures.end() ? std::nullopt : std::optional(found->second);
}

std::string quoted_path(std::string_view path) {
  std::string text = "\"";
  for (const char byte : path.substr(0, kMaxShownBytes)) {
    const auto code = static_cast<unsigned char>(byte);
    const bool plain = code >= ' ' && byte != '\x7f' && byte != '"' && byte != '\\';
    text += plain ? std::string(1, byte) : std::format("\\x{:02x}", code);
  }
  return text + (path.size() > kMaxShownBytes ? "…\"" : "\"");
}

std::string describe_socket_address(const Thread& thread, Address address, socklen_t size) {
  const auto family = thread.get<sa_family_t>(address);
  if (family == AF_INET || family == AF_INET6) {
    const std::optional<Endpoint> endpoint = read_endpoint(thread, address, size, family);
    if (!endpoint) return "an IPv6 address";
    const std::string host = !endpoint->is_v6         ? sim::format_address(endpoint->address)
                             : endpoint->address == 0 ? "[::]"
                                                      : "[::1]";
    return std::format("{}:{}", host, endpoint->port);
  }
  if (family != AF_UNIX || size <= sizeof family) return std::format("family {}", family);
  const std::string name =
      thread.read(address, std::min<std::size_t>(size, sizeof(sockaddr_un))).substr(sizeof family);
  return quoted_path(name.starts_with('\0') ? name : name.substr(0, name.find('\0')));
}

// Empty: it is not shown.
std::string describe_argument(const Thread& thread, char letter, const Arguments& arguments,
                              std::size_t index) {
  const std::uint64_t value = arguments.at(index);
  const auto integer = static_cast<int>(value);
  switch (letter) {
    case 'f':
      return integer == AT_FDCWD ? "AT_FDCWD" : std::to_string(integer);
    case 'd':
      return std::to_string(integer);
    case 'l':
      return std::to_string(static_cast<long>(value));
    case 'x':
      return value == 0 ? "0" : std::format("{:#x}", value);
    case 'o':
      return std::format("{:#o}", static_cast<unsigned>(value));
    case 's':
      return describe_signal(integer);
    case 'p':
      return value == 0 ? "NULL" : quoted_path(thread.read_path(value));
    case 'a':
      return describe_socket_address(thread, value,
                                     static_cast<socklen_t>(arguments.at(index + 1)));
    case 't': {
      if (value == 0) return "NULL";
      const auto time = thread.get<timespec>(value);
      return std::format("{}.{:09} s", time.tv_sec, time.tv_nsec);
    }
    default:
      return "";
  }
}

std::string bytes_of_iovecs(const Thread& thread, Address array, std::size_t count,
                            std::size_t size) {
  std::vector<iovec> buffers;
  for (std::size_t i = 0; i < std::min<std::size_t>(count, IOV_MAX); ++i) {
    buffers.push_back(thread.get<iovec>(array + i * sizeof(iovec)));
  }
  return thread.gather(buffers, 0, size);
}

std::string bytes_of_argument(const Thread& thread, char letter, const Arguments& arguments,
                              std::size_t index, std::size_t result) {
  const Address address = arguments.at(index);
  const std::size_t size = std::min(result, kMaxSummedBytes);
  switch (letter) {
    case 'B':
      return thread.read(address, size);
    case 'V':
      return bytes_of_iovecs(thread, address, arguments.at(index + 1), size);
    case 'M': {
      const auto message = thread.get<msghdr>(address);
      return bytes_of_iovecs(thread, reinterpret_cast<Address>(message.msg_iov), message.msg_iovlen,
                             size);
    }
    case 'S':
      return thread.read(address, sizeof(struct stat));
    case 'E':
      return thread.read(address, size * sizeof(epoll_event));
    case 'P':
      return thread.read(address, static_cast<unsigned>(arguments.at(index + 1)) * sizeof(pollfd));
    case 'W':
      return result == 0 ? "" : thread.read(address, sizeof(int));
    default:
      return "";
  }
}

// The maps of a process show the kernel's numbers of devices and inodes. The C library reads them
// only for their addresses, and they must not be taken for the place where two runs part.
bool reads_proc(const Thread& thread, long number, const Arguments& arguments) {
  struct statfs system {};
  return number == SYS_read &&
         ::fstatfs(thread.try_borrow(static_cast<int>(arguments[0])).get(), &system) == 0 &&
         system.f_type == PROC_SUPER_MAGIC;
}

}  // namespace

std::string describe_arguments(const Thread& thread, long number, const Arguments& arguments) {
  const std::optional<std::string_view> letters = signature_of(number);
  if (!letters) return "…";
  std::string text;
  for (std::size_t i = 0; i < letters->size(); ++i) {
    std::string argument;
    try {
      argument = describe_argument(thread, letters->at(i), arguments, i);
    } catch (const CallError&) {
      argument = std::format("{:#x}", arguments.at(i));  // a bad address
    }
    if (!argument.empty()) text += (text.empty() ? "" : ", ") + argument;
  }
  return text;
}

std::string describe_result(long number, long result) {
  // What rt_sigreturn leaves in the register belongs to the code that the signal interrupted.
  if (number == SYS_rt_sigreturn) return "0";
  if (result < 0 && result >= -kMaxErrno) {
    // Only the kernel's own codes for a call that a signal has interrupted have no name.
    const char* name = ::strerrorname_np(static_cast<int>(-result));
    return name != nullptr ? name : "interrupted";
  }
  const bool is_address =
      number == SYS_mmap || number == SYS_mremap || number == SYS_brk || number == SYS_shmat;
  return is_address ? std::format("{:#x}", result) : std::to_string(result);
}

std::string describe_signal(int signal) {
  const char* name = ::sigabbrev_np(signal);
  return name != nullptr ? std::string("SIG") + name : std::to_string(signal);
}

std::uint64_t checksum_of_call(const Thread& thread, long number, const Arguments& arguments,
                               long result) {
  if (result < 0 || reads_proc(thread, number, arguments)) return 0;
  const std::string_view letters = signature_of(number).value_or("");
  std::string bytes;
  try {
    for (std::size_t i = 0; i < letters.size(); ++i) {
      bytes +=
          bytes_of_argument(thread, letters[i], arguments, i, static_cast<std::size_t>(result));
    }
  } catch (const CallError&) {
    return 0;  // a null pointer, for a value that the program does not want
  }
  return bytes.empty() ? 0 : std::hash<std::string>{}(bytes);
}

}  // namespace synchrodb::supervisor
