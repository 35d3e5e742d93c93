// Timers in virtual time: those that send signals, and timerfd.
#pragma once

#include <map>

#include "sim/systems/programs/supervisor/processes.h"
#include "sim/systems/programs/supervisor/threads/stand_ins.h"

namespace synchrodb::supervisor {

class Timers {
 public:
  Timers(const Clock& clock, Processes& processes) : clock_(clock), processes_(processes) {}

  // On the monotonic clock.
  Nanoseconds next_deadline() const;
  void fire_due();

  // ---- System calls.
  Attempt alarm(Thread& thread);
  // setitimer and getitimer.
  Attempt interval_timer(Thread& thread);
  // timer_create and timerfd_create.
  Attempt create(Thread& thread);
  // timer_settime, timer_gettime, timer_getoverrun, timer_delete, and the first two for a timerfd.
  Attempt control(Thread& thread);
  // The result of a read. Nothing: the file is no timerfd.
  std::optional<long> read(const Thread& thread, const struct stat& file,
                           const std::vector<iovec>& buffers);

 private:
  struct Timer {
    clockid_t clock = CLOCK_MONOTONIC;
    pid_t reader = 0;   // for a clock of CPU time, the thread that has named it
    Deadline due = {};  // on that clock, if it is one of CPU time
    Nanoseconds interval = 0;
    std::uint64_t expirations = 0;
    // Whom it signals ...
    pid_t process = 0;
    pid_t thread = 0;
    siginfo_t signal = {};
    // ... or the timerfd. With TFD_TIMER_CANCEL_ON_SET, it has the offset of the wall clock.
    std::optional<PipeStandIn> file = {};
    std::optional<Nanoseconds> wall_offset = {};
    bool is_cancelled = false;
  };
  // An interval timer's id is negative, and follows from its process and its kind.
  using Id = int;

  Timer& interval_timer_of(const Thread& thread, int kind);
  Timer& add(Timer timer);
  Timer* find_timerfd(const struct stat& file);
  Attempt create_signalling(Thread& thread);
  // Negative: it is late by so much.
  Nanoseconds time_left(const Timer& timer) const;
  // False: nobody is left to tell.
  bool fire(Timer& timer);
  itimerspec setting_of(const Timer& timer) const;
  void arm(Timer& timer, Nanoseconds first, Nanoseconds interval, bool absolute) const;

  const Clock& clock_;
  Processes& processes_;
  std::map<Id, Timer> timers_;
  Id last_id_ = 0;
};

}  // namespace synchrodb::supervisor
