// Waiting for descriptors and for time.
#include <poll.h>
#include <sys/syscall.h>

#include <algorithm>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/handlers/transfers.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kMaxPolledDescriptors = 16'384;

Deadline in_milliseconds(const Machine& machine, int timeout) {
  return timeout < 0 ? Deadline{} : machine.clock.after(timeout * kMillisecond);
}

// `duration` 0: no timeout.
Deadline in_duration(const Machine& machine, const Thread& thread, Address duration,
                     Nanoseconds unit = 1) {
  return duration == 0 ? Deadline{} : machine.clock.after(thread.get_duration(duration, unit));
}

// A thread that polls in a tight loop would need hours for a virtual minute. So each further poll
// in vain takes twice as long, up to a millisecond.
Deadline back_off(const Machine& machine, Thread& thread, Deadline asked) {
  constexpr unsigned kFreePolls = 3;
  constexpr unsigned kMaxDoublings = 10;
  if (!machine.clock.passed(asked) || ++thread.empty_polls <= kFreePolls) return asked;
  return machine.clock.after(kMicrosecond
                             << std::min(thread.empty_polls - kFreePolls, kMaxDoublings));
}

// Waits for a call whose descriptors are not ready, or gives no attempt once its time is over.
// `mask`: the address of the signals that the call blocks meanwhile, or 0.
std::optional<Attempt> keep_polling(const Machine& machine, Thread& thread, Address mask) {
  CallState& call = *thread.call;
  if (call.first) {
    if (!machine.clock.passed(call.deadline)) thread.empty_polls = 0;
    call.deadline = back_off(machine, thread, call.deadline);
  }
  const bool masked = mask != 0 && thread.may_have_signal;
  if (thread.is_interrupted(masked ? std::optional(thread.get<std::uint64_t>(mask))
                                   : std::nullopt)) {
    // The kernel then runs the handler under that mask.
    if (masked) thread.execute(SYS_rt_sigsuspend, {mask, sizeof(std::uint64_t)});
    return thread.answer(-EINTR);
  }
  if (machine.clock.passed(call.deadline)) return std::nullopt;
  return thread.wait_until(call.deadline);
}

// Gives what is ready. Unless something is, the thread watches for `events` and `failures`.
short watch(Machine& machine, Thread& thread, int descriptor, short events,
            short failures = POLLERR | POLLHUP) {
  Fd file = thread.try_borrow(descriptor);
  if (const SocketPointer socket = machine.network.table.find(file.status())) {
    if (socket->is_local) machine.network.notice_closes();
    const auto ready = [socket, wanted = events | failures] { return socket->events() & wanted; };
    // As on Linux, the wait keeps the socket open.
    thread.watch([ready, held = std::make_shared<Fd>(std::move(file))] { return ready() != 0; });
    return static_cast<short>(ready());
  }
  const short ready = file.ready(events);
  if (ready == 0) thread.watch(std::move(file), events);
  return static_cast<short>(ready & (events | failures | POLLNVAL));
}

// Leaves the ready descriptors in the set, and counts them.
int select_from(Machine& machine, Thread& thread, std::string& set, int limit, short events,
                short failures) {
  int count = 0;
  for (int descriptor = 0; descriptor < limit && !set.empty(); ++descriptor) {
    char& byte = set[static_cast<std::size_t>(descriptor / 8)];
    const int bit = 1 << descriptor % 8;
    if ((byte & bit) == 0) continue;
    const short ready = watch(machine, thread, descriptor, events, failures);
    if (ready == POLLNVAL && thread.call->first) throw CallError{EBADF};
    ready != 0 ? void(++count) : void(byte = static_cast<char>(byte & ~bit));
  }
  return count;
}

}  // namespace

Attempt epoll_call(Machine& machine, Thread& thread) {
  show_signals(thread);
  Fd epoll = thread.borrow(thread.integer(0));
  if (epoll.ready(POLLIN) != 0) return thread.proceed();
  if (thread.integer(2) <= 0) return thread.answer(-EINVAL);
  if (thread.call->first) {
    thread.call->deadline = thread.number() == SYS_epoll_pwait2
                                ? in_duration(machine, thread, thread.argument(3))
                                : in_milliseconds(machine, thread.integer(3));
  }
  thread.watch(std::move(epoll), POLLIN);
  const Address mask = thread.number() == SYS_epoll_wait ? 0 : thread.argument(4);
  const std::optional<Attempt> waits = keep_polling(machine, thread, mask);
  return waits ? *waits : thread.answer(0);
}

Attempt poll_call(Machine& machine, Thread& thread) {
  show_signals(thread);
  const bool plain = thread.number() == SYS_poll;
  const std::size_t size = static_cast<std::uint32_t>(thread.argument(1));
  if (size > kMaxPolledDescriptors) return thread.answer(-EINVAL);
  if (thread.call->first) {
    thread.call->deadline = plain ? in_milliseconds(machine, thread.integer(2))
                                  : in_duration(machine, thread, thread.argument(2));
  }
  std::string array = thread.read(thread.argument(0), size * sizeof(pollfd));
  int count = 0;
  for (std::size_t at = 0; at < array.size(); at += sizeof(pollfd)) {
    pollfd polled{};
    std::memcpy(&polled, &array[at], sizeof polled);
    polled.revents = polled.fd < 0 ? short{0} : watch(machine, thread, polled.fd, polled.events);
    std::memcpy(&array[at], &polled, sizeof polled);
    count += polled.revents != 0 ? 1 : 0;
  }
  if (count == 0) {
    if (const auto waits = keep_polling(machine, thread, plain ? 0 : thread.argument(3))) {
      return *waits;
    }
  }
  thread.write(thread.argument(0), array);
  return thread.answer(count);
}

Attempt select_call(Machine& machine, Thread& thread) {
  show_signals(thread);
  const bool plain = thread.number() == SYS_select;
  const Nanoseconds unit = plain ? kMicrosecond : 1;
  const Address timeout = thread.argument(4);
  const int limit = std::clamp<int>(thread.integer(0), 0, kMaxPolledDescriptors);
  if (thread.call->first) thread.call->deadline = in_duration(machine, thread, timeout, unit);
  std::array<std::string, 3> sets;
  for (std::size_t i = 0; i < sets.size(); ++i) {
    const auto bytes = static_cast<std::size_t>(limit + 63) / 64 * 8;
    if (thread.argument(i + 1) != 0) sets.at(i) = thread.read(thread.argument(i + 1), bytes);
  }
  int count = select_from(machine, thread, sets[0], limit, POLLIN, POLLHUP | POLLERR);
  count += select_from(machine, thread, sets[1], limit, POLLOUT, POLLERR);
  count += select_from(machine, thread, sets[2], limit, POLLPRI, 0);
  const Nanoseconds left = machine.clock.left(thread.call->deadline);
  thread.put(timeout, timespec{left / kSecond, left % kSecond / unit});
  if (count == 0) {
    const Address mask =
        plain || thread.argument(5) == 0 ? 0 : thread.get<Address>(thread.argument(5));
    if (const auto waits = keep_polling(machine, thread, mask)) return *waits;
  }
  for (std::size_t i = 0; i < sets.size(); ++i) thread.write(thread.argument(i + 1), sets.at(i));
  return thread.answer(count);
}

Attempt sleep_call(Machine& machine, Thread& thread) {
  // Go's monitor naps for 20 microseconds, which would make a third of all stops.
  constexpr Nanoseconds kShortestSleep = kMillisecond;
  const std::size_t request = thread.number() == SYS_nanosleep ? 0 : 2;
  const bool absolute = request != 0 && (thread.integer(1) & TIMER_ABSTIME) != 0;
  Deadline& deadline = thread.call->deadline;
  if (thread.call->first) {
    const Nanoseconds asked = thread.get_duration(thread.argument(request));
    deadline = absolute ? Deadline{asked, Clock::is_wall(thread.integer(0))}
                        : machine.clock.after(std::max(asked, kShortestSleep));
  }
  if (machine.clock.passed(deadline)) return thread.answer(0);
  if (!thread.is_interrupted()) return thread.wait_until(deadline);
  if (!absolute)
    thread.put(thread.argument(request + 1), to_timespec(machine.clock.left(deadline)));
  return thread.answer(-EINTR);
}

Attempt yield_call(Machine& machine, Thread& thread) {
  if (!thread.call->first) return thread.answer(0);
  return thread.wait_until(back_off(machine, thread, machine.clock.after(0)));
}

}  // namespace synchrodb::supervisor
