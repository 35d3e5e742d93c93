// When the loop polls for events instead of sleeping. In a virtual machine a halted core can take
// 100 µs to wake, and costs its waker 30. That is as long as a read's round trip to a follower, and
// a leader would pay it several times in each.
//
// The loop polls only while many fibers wait for short round trips, and never for longer than it
// has worked: polling at most doubles its CPU time, and an idle node never polls.
#pragma once

#include <cstddef>

#include "consensus/types.h"

namespace synchrodb::net {

class BusyPoll {
 public:
  static constexpr std::size_t kLeastWaiting = 8;
  static constexpr Duration kLongestRoundTrip = milliseconds(2);
  // After the last fiber began to wait. It covers the time in which answered clients ask again.
  static constexpr Duration kKeptUp = milliseconds(1);

  // The longest that one wait polls. 0, as at first: none does.
  void set_limit(Duration limit);

  // Each fiber that may wait for a round trip calls both. `took` is 0 if it needed none.
  void begin_round_trip(Instant now);
  void end_round_trip(Duration took);

  void note_work(Duration took);
  // How long a wait that begins now may poll.
  Duration allowance(Instant now) const { return now < until_ ? credit_ : Duration{}; }
  void note_polled(Duration took);

  // Since the start.
  Duration polled() const { return polled_; }

 private:
  Duration limit_;
  Duration credit_;  // negative after a poll that ran over
  Duration polled_;
  Instant until_;
  std::size_t waiting_ = 0;
  bool last_was_short_ = false;
};

// If not, whoever the loop waits for may need the very core on which it would poll.
bool may_run_on_several_cores();

}  // namespace synchrodb::net
