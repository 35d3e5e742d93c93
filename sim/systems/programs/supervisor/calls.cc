#include "sim/systems/programs/supervisor/calls.h"

#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "sim/systems/programs/supervisor/guest/embedded.h"
#include "sim/systems/programs/supervisor/machine.h"

namespace synchrodb::supervisor {
namespace {

// clang-format off
constexpr std::array kPassedCalls{
    // Memory.
    SYS_brk, SYS_munmap, SYS_madvise, SYS_mremap, SYS_mlock, SYS_mlock2, SYS_munlock,
    SYS_mlockall, SYS_munlockall, SYS_membarrier, SYS_memfd_create, SYS_shmget, SYS_shmat,
    SYS_shmdt, SYS_shmctl, SYS_semget,
    // Descriptors.
    SYS_close, SYS_close_range, SYS_dup, SYS_dup2, SYS_dup3, SYS_lseek, SYS_pread64,
    SYS_preadv, SYS_pipe, SYS_pipe2, SYS_socketpair, SYS_eventfd, SYS_eventfd2, SYS_epoll_create,
    SYS_epoll_create1, SYS_epoll_ctl, SYS_inotify_init, SYS_inotify_init1, SYS_inotify_add_watch,
    SYS_inotify_rm_watch, SYS_pidfd_open,
    // Files, as far as nothing changes that a crash could lose.
    SYS_getcwd, SYS_chdir, SYS_fchdir, SYS_umask, SYS_fadvise64, SYS_readahead, SYS_sync_file_range,
    // Processes. The tracer hears of new ones by ptrace's events.
    SYS_clone, SYS_fork, SYS_vfork, SYS_exit_group, SYS_arch_prctl, SYS_prctl, SYS_set_tid_address,
    SYS_set_robust_list, SYS_rt_sigprocmask, SYS_rt_sigreturn, SYS_rt_sigpending, SYS_sigaltstack,
    SYS_getpid, SYS_gettid, SYS_getppid, SYS_getpgrp, SYS_getpgid, SYS_setpgid, SYS_getsid,
    SYS_setsid, SYS_getuid, SYS_geteuid, SYS_getresuid, SYS_getgid, SYS_getegid, SYS_getresgid,
    SYS_getgroups, SYS_setuid, SYS_setgid, SYS_setreuid, SYS_setregid, SYS_setresuid, SYS_setresgid,
    SYS_setgroups, SYS_capget, SYS_prlimit64, SYS_getrlimit, SYS_setrlimit, SYS_uname,
    SYS_sched_get_priority_min, SYS_sched_get_priority_max};

// These are refused, and so is every call that is in no list.
// The C library falls back to older calls by itself.
constexpr int kFchmodat2 = 452;
constexpr int kMapShadowStack = 453;
constexpr std::array kCallsWithFallback{SYS_clone3, SYS_rseq, SYS_statx, kFchmodat2, kMapShadowStack};
// Runtimes try these as they start, and many kernels and containers lack them.
constexpr std::array kCallsOfRuntimes{
    SYS_io_uring_setup, SYS_get_mempolicy, SYS_set_mempolicy, SYS_mbind, SYS_pkey_alloc,
    SYS_pkey_mprotect, SYS_perf_event_open, SYS_userfaultfd, SYS_landlock_create_ruleset};
// Older or smaller kernels lack these, so most programs are prepared to do without.
constexpr std::array kOptionalCalls{
    SYS_openat2, SYS_mincore, SYS_sched_getattr, SYS_ioprio_get, SYS_ioprio_set};
// clang-format on

// These pass too, unless an argument's low half equals `value` in the bits of `mask`.
struct StoppingArgument {
  int call;
  unsigned argument;
  std::uint32_t mask;
  std::uint32_t value;
};
constexpr std::array kStoppingArguments{
    StoppingArgument{SYS_mmap, 3, MAP_SHARED | MAP_ANONYMOUS, MAP_SHARED},
    StoppingArgument{SYS_mprotect, 2, PROT_WRITE | PROT_EXEC, PROT_WRITE},
    StoppingArgument{SYS_fcntl, 1, ~0U, F_SETLKW},
    StoppingArgument{SYS_fcntl, 1, ~0U, F_OFD_SETLKW},
    StoppingArgument{SYS_fcntl, 1, ~0U, F_SETOWN},
    StoppingArgument{SYS_fcntl, 1, ~0U, F_SETOWN_EX},
    StoppingArgument{SYS_ioctl, 1, ~0U, FIONREAD},
    StoppingArgument{SYS_ioctl, 1, ~0U, TIOCOUTQ},
    StoppingArgument{SYS_ioctl, 1, ~0xffU, SIOCATMARK & ~0xffU},  // all those of sockets
    StoppingArgument{SYS_rt_sigaction, 0, ~0U, SIGCHLD},
    StoppingArgument{SYS_rt_sigaction, 0, ~0U, SIGSEGV}};

template <Attempt (Timers::*Method)(Thread&)>
Attempt timer_call(Machine& machine, Thread& thread) {
  return (machine.timers.*Method)(thread);
}

// Linux denies these to a user too.
Attempt privileged_call(Machine& /*machine*/, Thread& thread) {
  return thread.answer(-EPERM);
}

Refusal refusal_of(long call) {
  if (std::ranges::contains(kCallsWithFallback, call)) return Refusal::kHabit;
  if (std::ranges::contains(kCallsOfRuntimes, call)) return Refusal::kHabitAtStart;
  return std::ranges::contains(kOptionalCalls, call) ? Refusal::kProbe : Refusal::kCall;
}

struct HandledCalls {
  Handler* handler;
  std::vector<long> numbers;
};

std::map<long, Handler*> make_handlers() {
  const std::vector<HandledCalls> rows{
      {read_call,
       {SYS_read, SYS_readv, SYS_pread64, SYS_preadv, SYS_preadv2, SYS_recvfrom, SYS_recvmsg}},
      {write_call,
       {SYS_write, SYS_writev, SYS_pwrite64, SYS_pwritev, SYS_pwritev2, SYS_sendto, SYS_sendmsg}},
      {many_messages_call, {SYS_sendmmsg, SYS_recvmmsg}},
      {copy_call, {SYS_sendfile, SYS_copy_file_range, SYS_splice}},
      {getrandom_call, {SYS_getrandom}},
      {aio_setup_call, {SYS_io_setup}},
      {aio_destroy_call, {SYS_io_destroy}},
      {aio_submit_call, {SYS_io_submit}},
      {aio_cancel_call, {SYS_io_cancel}},
      {aio_events_call, {SYS_io_getevents}},
      {epoll_call, {SYS_epoll_wait, SYS_epoll_pwait, SYS_epoll_pwait2}},
      {poll_call, {SYS_poll, SYS_ppoll}},
      {select_call, {SYS_select, SYS_pselect6}},
      {sleep_call, {SYS_nanosleep, SYS_clock_nanosleep}},
      {yield_call, {SYS_sched_yield}},
      {futex_call, {SYS_futex}},
      {flock_call, {SYS_flock}},
      {fcntl_call, {SYS_fcntl}},
      {semop_call, {SYS_semop, SYS_semtimedop}},
      {semctl_call, {SYS_semctl}},
      {exit_call, {SYS_exit}},
      {exec_call, {SYS_execve, SYS_execveat}},
      {wait_call, {SYS_wait4, SYS_waitid}},
      {kill_call,
       {SYS_kill, SYS_tkill, SYS_tgkill, SYS_rt_sigqueueinfo, SYS_rt_tgsigqueueinfo,
        SYS_pidfd_send_signal}},
      {pause_call, {SYS_pause, SYS_rt_sigsuspend}},
      {sigtimedwait_call, {SYS_rt_sigtimedwait}},
      {signalfd_call, {SYS_signalfd, SYS_signalfd4}},
      {sigaction_call, {SYS_rt_sigaction}},
      {timer_call<&Timers::alarm>, {SYS_alarm}},
      {timer_call<&Timers::interval_timer>, {SYS_setitimer, SYS_getitimer}},
      {timer_call<&Timers::create>, {SYS_timer_create, SYS_timerfd_create}},
      {timer_call<&Timers::control>,
       {SYS_timer_settime, SYS_timer_gettime, SYS_timer_getoverrun, SYS_timer_delete,
        SYS_timerfd_settime, SYS_timerfd_gettime}},
      {socket_call, {SYS_socket}},
      {bind_call, {SYS_bind}},
      {listen_call, {SYS_listen}},
      {connect_call, {SYS_connect}},
      {accept_call, {SYS_accept, SYS_accept4}},
      {name_call, {SYS_getsockname, SYS_getpeername}},
      {shutdown_call, {SYS_shutdown}},
      {close_call, {SYS_close}},
      {ioctl_call, {SYS_ioctl}},
      {getsockopt_call, {SYS_getsockopt}},
      {setsockopt_call, {SYS_setsockopt}},
      {open_call, {SYS_open, SYS_openat, SYS_creat}},
      {stat_call, {SYS_stat, SYS_lstat, SYS_fstat, SYS_newfstatat}},
      {access_call, {SYS_access, SYS_faccessat, SYS_faccessat2}},
      {readlink_call, {SYS_readlink, SYS_readlinkat}},
      {list_call, {SYS_getdents64}},
      {statfs_call, {SYS_statfs, SYS_fstatfs}},
      {create_call,
       {SYS_mkdir, SYS_mkdirat, SYS_link, SYS_linkat, SYS_symlink, SYS_symlinkat, SYS_mknod,
        SYS_mknodat}},
      {rename_call, {SYS_rename, SYS_renameat, SYS_renameat2}},
      {remove_call, {SYS_unlink, SYS_unlinkat, SYS_rmdir}},
      {chmod_call, {SYS_chmod, SYS_fchmod, SYS_fchmodat}},
      {chown_call, {SYS_chown, SYS_fchown, SYS_lchown, SYS_fchownat}},
      {privileged_call,
       {SYS_clock_settime, SYS_settimeofday, SYS_sethostname, SYS_setdomainname, SYS_chroot,
        SYS_mount, SYS_umount2, SYS_reboot}},
      {resize_call, {SYS_truncate, SYS_ftruncate}},
      {allocate_call, {SYS_fallocate}},
      {sync_call, {SYS_fsync, SYS_fdatasync, SYS_sync, SYS_syncfs}},
      {msync_call, {SYS_msync}},
      {xattr_call,
       {SYS_getxattr, SYS_lgetxattr, SYS_fgetxattr, SYS_listxattr, SYS_llistxattr, SYS_flistxattr,
        SYS_setxattr, SYS_lsetxattr, SYS_fsetxattr, SYS_removexattr, SYS_lremovexattr,
        SYS_fremovexattr}},
      {adjtime_call, {SYS_adjtimex, SYS_clock_adjtime}},
      {protect_call, {SYS_mprotect}},
      {utime_call, {SYS_utimensat, SYS_utime, SYS_utimes}},
      {map_call, {SYS_mmap}},
      {clock_call, {SYS_clock_gettime, SYS_clock_getres, SYS_gettimeofday, SYS_time, SYS_times}},
      {hardware_call, {SYS_getrusage, SYS_sysinfo, SYS_getcpu}},
      {scheduling_call,
       {SYS_sched_getaffinity, SYS_sched_setaffinity, SYS_sched_getscheduler,
        SYS_sched_setscheduler, SYS_sched_getparam, SYS_sched_setparam, SYS_sched_rr_get_interval,
        SYS_getpriority, SYS_setpriority}}};
  std::map<long, Handler*> handlers;
  for (const HandledCalls& row : rows) {
    for (const long number : row.numbers) handlers[number] = row.handler;
  }
  return handlers;
}

sock_filter load(std::size_t offset) {
  return {BPF_LD | BPF_W | BPF_ABS, 0, 0, static_cast<std::uint32_t>(offset)};
}

sock_filter skip_unless(std::uint32_t value, std::uint8_t instructions) {
  return {BPF_JMP | BPF_JEQ | BPF_K, 0, instructions, value};
}

sock_filter decide(std::uint32_t action) {
  return {BPF_RET | BPF_K, 0, 0, action};
}

}  // namespace

bool install_filter(bool traced) {
  const std::uint32_t pass = traced ? SECCOMP_RET_TRACE | kStopsForTrace : SECCOMP_RET_ALLOW;
  // 32-bit calls have other numbers, so they must not be taken for the ones below.
  std::vector<sock_filter> code{load(offsetof(seccomp_data, arch)),
                                {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, AUDIT_ARCH_X86_64},
                                decide(SECCOMP_RET_KILL_PROCESS),
                                load(offsetof(seccomp_data, nr))};
  std::vector<int> passed(kPassedCalls.begin(), kPassedCalls.end());
  for (const auto& [call, argument, mask, value] : kStoppingArguments) {
    code.insert(code.end(), {skip_unless(static_cast<std::uint32_t>(call), 5),
                             load(offsetof(seccomp_data, args) + argument * sizeof(std::uint64_t)),
                             {BPF_ALU | BPF_AND | BPF_K, 0, 0, mask},
                             skip_unless(value, 1),
                             decide(SECCOMP_RET_TRACE),
                             load(offsetof(seccomp_data, nr))});
    passed.push_back(call);
  }
  for (const int call : passed) {
    code.insert(code.end(), {skip_unless(static_cast<std::uint32_t>(call), 1), decide(pass)});
  }
  code.push_back(decide(SECCOMP_RET_TRACE));
  const sock_fprog program{static_cast<std::uint16_t>(code.size()), code.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
                   &program) == 0;
}

// Of several filters that stop a call, the newest says why.
bool stop_at(Thread& thread, std::initializer_list<long> calls) {
  std::vector<sock_filter> code{load(offsetof(seccomp_data, nr))};
  for (const long call : calls) {
    if (!thread.process().heritage.stopping_calls.insert(call).second) continue;
    code.insert(code.end(),
                {skip_unless(static_cast<std::uint32_t>(call), 1), decide(SECCOMP_RET_TRACE)});
  }
  if (code.size() == 1) return false;
  code.push_back(decide(SECCOMP_RET_ALLOW));
  const Address array = kScratchAddress + sizeof(sock_fprog);
  thread.put(kScratchAddress, sock_fprog{static_cast<std::uint16_t>(code.size()),
                                         reinterpret_cast<sock_filter*>(array)});
  thread.write(array, {reinterpret_cast<const char*>(code.data()), code.size() * sizeof code[0]});
  thread.execute(SYS_seccomp,
                 {SECCOMP_SET_MODE_FILTER,
                  SECCOMP_FILTER_FLAG_TSYNC | SECCOMP_FILTER_FLAG_SPEC_ALLOW, kScratchAddress});
  return true;
}

Attempt attempt_call(Machine& machine, Thread& thread) {
  static const std::map<long, Handler*> kHandlers = make_handlers();
  const auto found = kHandlers.find(thread.number());
  if (found == kHandlers.end()) {
    return machine.refusals.refuse(thread, refusal_of(thread.number()),
                                   name_of_call(thread.number()), ENOSYS);
  }
  try {
    if (const CallState& call = *thread.call; call.after_disk) {
      return call.disk_result ? thread.answer(call.after_disk(*call.disk_result))
                              : thread.wait_until({});
    }
    return found->second(machine, thread);
  } catch (const CallError& failure) {
    return thread.answer(-failure.error);
  }
}

}  // namespace synchrodb::supervisor
