#include "sim/systems/programs/supervisor/timers.h"

#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>

namespace synchrodb::supervisor {
namespace {

// The wall clock counts as set if it has moved by more than rounding does.
constexpr Nanoseconds kSmallestStep = kMicrosecond;

}  // namespace

Nanoseconds Timers::next_deadline() const {
  Nanoseconds next = kNever;
  for (const auto& [id, timer] : timers_) {
    if (timer.reader == 0) next = std::min(next, clock_.when(timer.due));
  }
  return next;
}

Nanoseconds Timers::time_left(const Timer& timer) const {
  if (timer.due.time == kNever) return kNever;
  if (timer.reader == 0) return clock_.when(timer.due) - clock_.now();
  const Thread* reader = processes_.find_thread(timer.reader);
  const auto used = reader == nullptr ? std::nullopt : processes_.cpu_time(*reader, timer.clock);
  return used ? timer.due.time - *used : kNever;
}

void Timers::fire_due() {
  for (auto entry = timers_.begin(); entry != timers_.end();) {
    Timer& timer = entry->second;
    if (timer.wall_offset && std::abs(*timer.wall_offset - clock_.wall_offset()) > kSmallestStep) {
      timer.wall_offset = clock_.wall_offset();
      timer.is_cancelled = true;
      timer.file->set_readable(true);
    }
    entry = time_left(timer) <= 0 && !fire(timer) ? timers_.erase(entry) : std::next(entry);
  }
}

bool Timers::fire(Timer& timer) {
  const std::int64_t count = timer.interval == 0 ? 1 : -time_left(timer) / timer.interval + 1;
  timer.due.time = timer.interval == 0 ? kNever : timer.due.time + count * timer.interval;
  if (timer.file) {
    timer.expirations += static_cast<std::uint64_t>(count);
    timer.file->set_readable(true);
    return !timer.file->is_closed();
  }
  timer.expirations = static_cast<std::uint64_t>(count);
  Process* process = processes_.find(timer.process);
  if (process != nullptr && timer.signal.si_signo != 0) {
    processes_.send_signal(*process, timer.thread, timer.signal.si_signo, &timer.signal);
  }
  return process != nullptr;
}

itimerspec Timers::setting_of(const Timer& timer) const {
  const Nanoseconds left = time_left(timer);
  return {to_timespec(timer.interval),
          to_timespec(left == kNever ? 0 : std::max(left, kMicrosecond))};
}

void Timers::arm(Timer& timer, Nanoseconds first, Nanoseconds interval, bool absolute) const {
  timer.interval = interval;
  timer.due = first == 0 ? Deadline{} : Deadline{first, absolute && Clock::is_wall(timer.clock)};
  if (first == 0 || absolute) return;
  const Nanoseconds left = time_left(timer);
  timer.due.time = left == kNever ? kNever : first + (first - left);
}

// Those of ITIMER_VIRTUAL and ITIMER_PROF both count the process's CPU time.
Timers::Timer& Timers::interval_timer_of(const Thread& thread, int kind) {
  constexpr std::array kSignals{SIGALRM, SIGVTALRM, SIGPROF};
  if (kind < 0 || kind >= std::ssize(kSignals)) throw CallError{EINVAL};
  const pid_t process = thread.process().id;
  Timer& timer = timers_[-(process * int{kSignals.size()} + kind)];
  timer.process = process;
  if (kind != ITIMER_REAL) {
    timer.clock = CLOCK_PROCESS_CPUTIME_ID;
    timer.reader = process;
  }
  timer.signal.si_signo = kSignals.at(static_cast<std::size_t>(kind));
  timer.signal.si_code = SI_QUEUE;
  return timer;
}

Attempt Timers::alarm(Thread& thread) {
  Timer& timer = interval_timer_of(thread, ITIMER_REAL);
  const timespec left = setting_of(timer).it_value;
  arm(timer, static_cast<unsigned>(thread.integer(0)) * kSecond, 0, false);
  return thread.answer(left.tv_sec + (left.tv_nsec > 0 ? 1 : 0));
}

Attempt Timers::interval_timer(Thread& thread) {
  Timer& timer = interval_timer_of(thread, thread.integer(0));
  const itimerspec old = setting_of(timer);
  const bool sets = thread.number() == SYS_setitimer;
  if (const Address setting = thread.argument(1); sets) {
    const Nanoseconds first = thread.get_duration(setting + sizeof(timeval), kMicrosecond);
    const Nanoseconds interval = thread.get_duration(setting, kMicrosecond);
    arm(timer, first, first == 0 ? 0 : interval, false);
  }
  const auto coarse = [](timespec time) {
    return timeval{time.tv_sec, time.tv_nsec / kMicrosecond};
  };
  thread.put(thread.argument(sets ? 2 : 1),
             itimerval{coarse(old.it_interval), coarse(old.it_value)});
  return thread.answer(0);
}

Timers::Timer& Timers::add(Timer timer) {
  std::erase_if(timers_, [this](const auto& entry) {
    const Timer& old = entry.second;
    return old.file ? old.file->is_closed() : processes_.find(old.process) == nullptr;
  });
  return timers_.emplace(++last_id_, std::move(timer)).first->second;
}

Attempt Timers::create(Thread& thread) {
  if (thread.number() == SYS_timer_create) return create_signalling(thread);
  constexpr std::array kClocks{CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME};
  if (!std::ranges::contains(kClocks, thread.integer(0))) return thread.answer(-EINVAL);
  PipeStandIn file;
  const long descriptor = file.open(thread, thread.integer(1));
  add({.clock = thread.integer(0), .file = std::move(file)});
  return thread.answer(descriptor);
}

Attempt Timers::create_signalling(Thread& thread) {
  sigevent event{};
  event.sigev_signo = SIGALRM;
  if (thread.argument(1) != 0) event = thread.get<sigevent>(thread.argument(1));
  Timer& timer = add({.clock = thread.integer(0), .process = thread.process().id});
  if (processes_.cpu_time(thread, timer.clock)) timer.reader = thread.id();
  if (event.sigev_notify == SIGEV_THREAD_ID) timer.thread = event._sigev_un._tid;
  timer.signal.si_signo = event.sigev_notify == SIGEV_NONE ? 0 : event.sigev_signo;
  timer.signal.si_code = SI_TIMER;
  timer.signal.si_value = event.sigev_value;
  thread.put(thread.argument(2), last_id_);
  return thread.answer(0);
}

Timers::Timer* Timers::find_timerfd(const struct stat& file) {
  for (auto& [id, timer] : timers_) {
    if (timer.file && timer.file->is(file)) return &timer;
  }
  return nullptr;
}

Attempt Timers::control(Thread& thread) {
  const long call = thread.number();
  const bool by_descriptor = call == SYS_timerfd_settime || call == SYS_timerfd_gettime;
  const auto named = timers_.find(thread.integer(0));
  Timer* timer = by_descriptor            ? find_timerfd(thread.borrow(thread.integer(0)).status())
                 : named == timers_.end() ? nullptr
                                          : &named->second;
  if (timer == nullptr) return thread.answer(-EINVAL);
  if (call == SYS_timer_getoverrun)
    return thread.answer(std::max(static_cast<long>(timer->expirations) - 1, 0L));
  if (call == SYS_timer_delete) {
    timers_.erase(named);
  } else if (call == SYS_timer_gettime || call == SYS_timerfd_gettime) {
    thread.put(thread.argument(1), setting_of(*timer));
  } else {
    thread.put(thread.argument(3), setting_of(*timer));
    arm(*timer, thread.get_duration(thread.argument(2) + sizeof(timespec)),
        thread.get_duration(thread.argument(2)), (thread.integer(1) & TIMER_ABSTIME) != 0);
    timer->expirations = 0;
    timer->is_cancelled = false;
    timer->wall_offset.reset();
    if (timer->file) timer->file->set_readable(false);
    if (timer->file && timer->due.on_wall_clock &&
        (thread.integer(1) & TFD_TIMER_CANCEL_ON_SET) != 0)
      timer->wall_offset = clock_.wall_offset();
  }
  return thread.answer(0);
}

std::optional<long> Timers::read(const Thread& thread, const struct stat& file,
                                 const std::vector<iovec>& buffers) {
  Timer* timer = find_timerfd(file);
  if (timer == nullptr) return std::nullopt;
  if (size_of(buffers) < sizeof timer->expirations) return -EINVAL;
  timer->file->set_readable(false);
  const std::uint64_t expirations = std::exchange(timer->expirations, 0);
  if (std::exchange(timer->is_cancelled, false)) return -ECANCELED;
  if (expirations == 0) return -EAGAIN;
  thread.scatter(buffers, 0, bytes_of(expirations));
  return sizeof expirations;
}

}  // namespace synchrodb::supervisor
