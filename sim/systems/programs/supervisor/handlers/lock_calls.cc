// Waiting for other threads and processes: futexes, locks of files, and System V semaphores.
#include <fcntl.h>
#include <linux/futex.h>
#include <sys/file.h>
#include <sys/sem.h>
#include <sys/syscall.h>

#include <algorithm>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/machine.h"

namespace synchrodb::supervisor {
namespace {

constexpr Nanoseconds kLockPollInterval = 5 * kMillisecond;

Attempt wait_on_futex(Machine& machine, Thread& thread) {
  CallState& call = *thread.call;
  const Address timeout = thread.argument(3);
  if (call.woken) return thread.answer(0);
  if (call.first) {
    if (thread.get<int>(thread.argument(0)) != thread.integer(2)) return thread.answer(-EAGAIN);
    const bool absolute = (thread.integer(1) & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET;
    const bool on_wall_clock = (thread.integer(1) & FUTEX_CLOCK_REALTIME) != 0;
    if (timeout != 0) {
      const Nanoseconds time = thread.get_duration(timeout);
      call.deadline = absolute ? Deadline{time, on_wall_clock} : machine.clock.after(time);
    }
    call.futex = thread.argument(0);
    call.futex_order = ++machine.futex_waits;
  }
  if (machine.clock.passed(call.deadline)) return thread.answer(-ETIMEDOUT);
  if (!thread.is_interrupted()) return thread.wait_until(call.deadline);
  return timeout == 0 ? thread.restart_or_interrupt() : thread.answer(-EINTR);
}

// Futexes may wake without a reason. So a requeue or a set of bits wakes all, and memory that
// another process has mapped elsewhere is judged by its value.
Attempt wake_futex(Machine& machine, Thread& thread, std::size_t most) {
  const bool shared = (thread.integer(1) & FUTEX_PRIVATE_FLAG) == 0;
  std::vector<Thread*> sleepers;
  for (auto& [id, other] : machine.processes.threads()) {
    if (!other.call || other.call->futex == 0 || other.call->woken) continue;
    if (&other.process() != &thread.process()) {
      if (!shared || (other.integer(1) & FUTEX_PRIVATE_FLAG) != 0) continue;
      other.call->woken = other.call->futex == thread.argument(0);
      other.call->woken ? other.wake() : wake_if_futex_changed(other);
    } else if (other.call->futex == thread.argument(0)) {
      sleepers.push_back(&other);
    }
  }
  std::ranges::sort(sleepers, {}, [](const Thread* each) { return each->call->futex_order; });
  sleepers.resize(std::min(sleepers.size(), most));
  for (Thread* sleeper : sleepers) {
    sleeper->call->woken = true;
    sleeper->wake();
  }
  return thread.answer(std::ssize(sleepers));
}

// The seed decides who runs, so no priority is inherited. Whoever gets the lock here leaves the bit
// of waiters set, and so comes back here to unlock it.
Attempt lock_with_priority(Machine& machine, Thread& thread) {
  CallState& call = *thread.call;
  const int operation = thread.integer(1) & FUTEX_CMD_MASK;
  const auto word = thread.get<unsigned>(thread.argument(0));
  const auto owner = static_cast<pid_t>(word & FUTEX_TID_MASK);
  const unsigned taker = owner == 0 ? static_cast<unsigned>(thread.id()) : 0;
  if (owner == thread.id()) return thread.answer(-EDEADLK);
  thread.put(thread.argument(0), word | taker | FUTEX_WAITERS);
  if (owner == 0) return thread.answer(0);
  if (machine.processes.find_thread(owner) == nullptr) return thread.answer(-ESRCH);
  if (operation == FUTEX_TRYLOCK_PI) return thread.answer(-EAGAIN);
  if (call.first && thread.argument(3) != 0) {
    call.deadline = {thread.get_duration(thread.argument(3)),
                     operation == FUTEX_LOCK_PI || (thread.integer(1) & FUTEX_CLOCK_REALTIME) != 0};
  }
  if (machine.clock.passed(call.deadline)) return thread.answer(-ETIMEDOUT);
  call.contends = true;
  return thread.is_interrupted() ? thread.repeat() : thread.wait_until(call.deadline);
}

Attempt unlock_with_priority(Machine& machine, Thread& thread) {
  const auto word = thread.get<unsigned>(thread.argument(0));
  if (static_cast<pid_t>(word & FUTEX_TID_MASK) != thread.id()) return thread.answer(-EPERM);
  thread.put(thread.argument(0), 0U);
  machine.processes.wake_contenders();
  return thread.answer(0);
}

// Whether the holder of a record lock waits, perhaps through others, for one of this process.
bool closes_circle(Machine& machine, const Thread& thread) {
  constexpr int kMostSteps = 10;  // as in Linux
  const auto& threads = machine.processes.threads();
  pid_t holder = thread.call->lock_holder;
  for (int step = 0; step < kMostSteps && holder != thread.process().id; ++step) {
    const auto waiter = std::ranges::find_if(threads, [holder](const auto& entry) {
      const Thread& each = entry.second;
      return each.process().id == holder && each.call && each.call->lock_holder > 0;
    });
    if (waiter == threads.end()) return false;
    holder = waiter->second.call->lock_holder;
  }
  return holder == thread.process().id;
}

}  // namespace

Attempt futex_call(Machine& machine, Thread& thread) {
  switch (thread.integer(1) & FUTEX_CMD_MASK) {
    case FUTEX_WAIT:
    case FUTEX_WAIT_BITSET:
      return wait_on_futex(machine, thread);
    case FUTEX_WAKE:
      return wake_futex(machine, thread, static_cast<unsigned>(thread.integer(2)));
    case FUTEX_WAKE_BITSET:
    case FUTEX_REQUEUE:
    case FUTEX_CMP_REQUEUE:
      return wake_futex(machine, thread, SIZE_MAX);
    case FUTEX_LOCK_PI:
    case FUTEX_LOCK_PI2:
    case FUTEX_TRYLOCK_PI:
      return lock_with_priority(machine, thread);
    case FUTEX_UNLOCK_PI:
      return unlock_with_priority(machine, thread);
    default:
      return machine.refusals.refuse(
          thread, Refusal::kCall,
          "futex operation " + std::to_string(thread.integer(1) & FUTEX_CMD_MASK), ENOSYS);
  }
}

void wake_if_futex_changed(Thread& thread) {
  if (!thread.call || thread.call->futex == 0) return;
  try {
    if (thread.get<int>(thread.call->futex) == thread.integer(2)) return;
  } catch (const CallError&) {
    return;  // its process is dying
  }
  thread.call->woken = true;
  thread.wake();
}

// The lock belongs to the open file, so the supervisor can take it for the program.
Attempt flock_call(Machine& machine, Thread& thread) {
  const int operation = thread.integer(1);
  if ((operation & (LOCK_NB | LOCK_UN)) != 0) return thread.proceed();
  const Fd file = thread.borrow(thread.integer(0));
  if (::flock(file.get(), operation | LOCK_NB) == 0) return thread.answer(0);
  if (errno != EWOULDBLOCK) return thread.answer(-errno);
  if (thread.is_interrupted()) return thread.restart_or_interrupt();
  return thread.wait_until(machine.clock.after(kLockPollInterval));
}

// A waiter finds a released lock only a moment later, so the holders that it has noted may be out
// of date. A deadlock counts once each of them has looked again.
Attempt record_lock_call(Machine& machine, Thread& thread) {
  CallState& call = *thread.call;
  const bool is_of_process = thread.integer(1) == F_SETLKW;
  const std::uint64_t at_once = is_of_process ? F_SETLK : F_OFD_SETLK;
  const long result = thread.execute(SYS_fcntl, {thread.argument(0), at_once, thread.argument(2)});
  if (result != -EAGAIN && result != -EACCES) return thread.answer(result);
  if (is_of_process) {
    thread.put(kScratchAddress, thread.get<struct flock>(thread.argument(2)));
    thread.execute(SYS_fcntl, {thread.argument(0), F_GETLK, kScratchAddress});
    call.lock_holder = thread.get<struct flock>(kScratchAddress).l_pid;
    if (!closes_circle(machine, thread))
      call.deadline = {};
    else if (call.deadline.time == kNever)
      call.deadline = machine.clock.after(2 * kLockPollInterval);
    if (machine.clock.passed(call.deadline)) return thread.answer(-EDEADLK);
  }
  if (thread.is_interrupted()) return thread.restart_or_interrupt();
  return thread.wait_until(machine.clock.after(kLockPollInterval));
}

// The semaphores are the kernel's, which is told not to wait.
Attempt semop_call(Machine& machine, Thread& thread) {
  CallState& call = *thread.call;
  const std::size_t count = static_cast<unsigned>(thread.integer(2));
  if (count * sizeof(sembuf) > kScratchBytes) return thread.answer(-E2BIG);
  if (call.first && thread.number() == SYS_semtimedop && thread.argument(3) != 0)
    call.deadline = machine.clock.after(thread.get_duration(thread.argument(3)));
  bool may_wait = false;
  for (std::size_t i = 0; i < count; ++i) {
    auto operation = thread.get<sembuf>(thread.argument(1) + i * sizeof(sembuf));
    may_wait = may_wait || (operation.sem_op <= 0 && (operation.sem_flg & IPC_NOWAIT) == 0);
    operation.sem_flg |= IPC_NOWAIT;
    thread.put(kScratchAddress + i * sizeof(sembuf), operation);
  }
  const long result = thread.execute(SYS_semop, {thread.argument(0), kScratchAddress, count});
  if (result == 0) machine.processes.wake_contenders();
  if (result == -EINVAL && !call.first) return thread.answer(-EIDRM);
  if (result != -EAGAIN || !may_wait || machine.clock.passed(call.deadline))
    return thread.answer(result);
  call.contends = true;
  return thread.is_interrupted() ? thread.answer(-EINTR) : thread.wait_until(call.deadline);
}

Attempt semctl_call(Machine& machine, Thread& thread) {
  const long result = thread.execute();
  const int command = thread.integer(2);
  if (result >= 0 && (command == IPC_STAT || command == SEM_STAT || command == SEM_STAT_ANY)) {
    auto status = thread.get<semid_ds>(thread.argument(3));
    status.sem_ctime = machine.booted / kSecond;
    if (status.sem_otime != 0) status.sem_otime = status.sem_ctime;
    thread.put(thread.argument(3), status);
  }
  machine.processes.wake_contenders();
  return thread.answer(result);
}

}  // namespace synchrodb::supervisor
