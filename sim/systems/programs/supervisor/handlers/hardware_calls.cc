// What programs learn of their machine: its clocks, one core and 8 GiB of memory.
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/times.h>
#include <sys/timex.h>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/machine.h"
#include "sim/systems/programs/supervisor/sys_files.h"

namespace synchrodb::supervisor {
namespace {

struct sysinfo describe_memory(Nanoseconds uptime) {
  struct sysinfo machine {};
  machine.uptime = uptime / kSecond;
  machine.totalram = 8UL << 30;
  machine.freeram = 4UL << 30;
  machine.mem_unit = 1;
  return machine;
}

// Nothing: there is no such clock.
std::optional<Nanoseconds> read_clock(Machine& machine, const Thread& thread, clockid_t clock) {
  if (const auto used = machine.processes.cpu_time(thread, clock)) return used;
  if (Clock::is_wall(clock)) return machine.clock.wall();
  if (clock < 0 || clock > CLOCK_BOOTTIME_ALARM) return std::nullopt;
  return machine.clock.now();
}

// 0 names the caller.
Thread::Scheduling& scheduling_of(Machine& machine, Thread& thread, pid_t id) {
  if (id < 0) throw CallError{EINVAL};
  Thread* named = id == 0 ? &thread : machine.processes.find_thread(id);
  if (named == nullptr) throw CallError{ESRCH};
  return named->scheduling;
}

// A user cannot raise a priority.
Attempt priority_call(Machine& machine, Thread& thread) {
  constexpr int kWeakest = 19;
  if (thread.integer(0) < PRIO_PROCESS || thread.integer(0) > PRIO_USER)
    return thread.answer(-EINVAL);
  const pid_t id = thread.integer(0) == PRIO_PROCESS ? thread.integer(1) : 0;
  int& nice = scheduling_of(machine, thread, id).nice;
  if (thread.number() == SYS_getpriority) return thread.answer(kWeakest + 1 - nice);
  if (thread.integer(2) < nice) return thread.answer(-EACCES);
  nice = std::min(thread.integer(2), kWeakest);
  return thread.answer(0);
}

long set_policy(Thread::Scheduling& scheduling, int policy, int priority) {
  const int kind = policy & ~SCHED_RESET_ON_FORK;
  if (kind == SCHED_FIFO || kind == SCHED_RR) return priority > 0 ? -EPERM : -EINVAL;
  if (priority != 0 || (kind != SCHED_OTHER && kind != SCHED_BATCH && kind != SCHED_IDLE))
    return -EINVAL;
  scheduling.policy = policy;
  return 0;
}

}  // namespace

Attempt clock_call(Machine& machine, Thread& thread) {
  constexpr Nanoseconds kClockTick = 10 * kMillisecond;
  const timespec wall = to_timespec(machine.clock.wall());
  switch (thread.number()) {
    case SYS_clock_gettime:
    case SYS_clock_getres: {
      const std::optional<Nanoseconds> time = read_clock(machine, thread, thread.integer(0));
      if (!time) return thread.answer(-EINVAL);
      thread.put(thread.argument(1), to_timespec(thread.number() == SYS_clock_getres ? 1 : *time));
      return thread.answer(0);
    }
    case SYS_gettimeofday:
      thread.put(thread.argument(0), to_timeval(machine.clock.wall()));
      return thread.answer(0);
    case SYS_time:
      thread.put(thread.argument(0), wall.tv_sec);
      return thread.answer(wall.tv_sec);
    default:
      thread.put(thread.argument(0), tms{thread.process().cpu_time / kClockTick, 0, 0, 0});
      return thread.answer(machine.clock.now() / kClockTick);
  }
}

// A fault may set the clock to anything, so it never claims to be synchronised.
Attempt adjtime_call(Machine& machine, Thread& thread) {
  constexpr long kUnknownErrorMicroseconds = 16'000'000;
  const Address address = thread.argument(thread.number() == SYS_adjtimex ? 0 : 1);
  if (thread.get<timex>(address).modes != 0) return thread.answer(-EPERM);
  const timespec wall = to_timespec(machine.clock.wall());
  timex discipline{};
  discipline.status = STA_UNSYNC;
  discipline.maxerror = discipline.esterror = kUnknownErrorMicroseconds;
  discipline.time = {wall.tv_sec, wall.tv_nsec / kMicrosecond};
  thread.put(address, discipline);
  return thread.answer(TIME_ERROR);
}

Attempt hardware_call(Machine& machine, Thread& thread) {
  if (thread.number() == SYS_getrusage) {
    rusage used{};
    if (thread.integer(0) == RUSAGE_SELF) used.ru_utime = to_timeval(thread.process().cpu_time);
    if (thread.integer(0) == RUSAGE_THREAD) used.ru_utime = to_timeval(thread.cpu_time);
    thread.put(thread.argument(1), used);
  } else if (thread.number() == SYS_sysinfo) {
    thread.put(thread.argument(0), describe_memory(machine.clock.now()));
  } else {
    thread.put(thread.argument(0), 0U);
    thread.put(thread.argument(1), 0U);
  }
  return thread.answer(0);
}

Attempt scheduling_call(Machine& machine, Thread& thread) {
  constexpr Nanoseconds kTimeSlice = 3 * kMillisecond;
  const long call = thread.number();
  if (call == SYS_getpriority || call == SYS_setpriority) return priority_call(machine, thread);
  const bool is_of_affinity = call == SYS_sched_getaffinity || call == SYS_sched_setaffinity;
  if (is_of_affinity && thread.integer(0) < 0) return thread.answer(-ESRCH);
  Thread::Scheduling& scheduling = scheduling_of(machine, thread, thread.integer(0));
  switch (call) {
    case SYS_sched_getaffinity:
      if (thread.argument(1) < sizeof(std::uint64_t)) return thread.answer(-EINVAL);
      thread.put(thread.argument(2), mask_of_cores(machine.cores));
      return thread.answer(sizeof(std::uint64_t));
    case SYS_sched_setaffinity:
      return thread.answer(
          (thread.get<std::uint8_t>(thread.argument(2)) & mask_of_cores(machine.cores)) != 0
              ? 0
              : -EINVAL);
    case SYS_sched_getscheduler:
      return thread.answer(scheduling.policy);
    case SYS_sched_setscheduler:
      return thread.answer(
          set_policy(scheduling, thread.integer(1), thread.get<int>(thread.argument(2))));
    case SYS_sched_setparam:
      return thread.answer(
          set_policy(scheduling, scheduling.policy, thread.get<int>(thread.argument(1))));
    case SYS_sched_getparam:
      thread.put(thread.argument(1), sched_param{});
      return thread.answer(0);
    default:
      thread.put(thread.argument(1), to_timespec(kTimeSlice));
      return thread.answer(0);
  }
}

}  // namespace synchrodb::supervisor
