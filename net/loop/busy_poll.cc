#include "net/loop/busy_poll.h"

#include <sched.h>

#include <algorithm>

#include "consensus/assert.h"

namespace synchrodb::net {

void BusyPoll::set_limit(Duration limit) {
  limit_ = limit;
  credit_ = std::min(credit_, limit);
}

void BusyPoll::begin_round_trip(Instant now) {
  if (++waiting_ >= kLeastWaiting && last_was_short_) until_ = now + kKeptUp;
}

void BusyPoll::end_round_trip(Duration took) {
  SYNCHRODB_ASSERT(waiting_ > 0, "a round trip ends after it has begun");
  --waiting_;
  last_was_short_ = took > Duration{} && took <= kLongestRoundTrip;
}

void BusyPoll::note_work(Duration took) {
  credit_ = std::min(credit_ + took, limit_);
}

// A poll that was preempted has not used the time that it took.
void BusyPoll::note_polled(Duration took) {
  took = std::min(took, limit_);
  credit_ = credit_ - took;
  polled_ = polled_ + took;
}

bool may_run_on_several_cores() {
  cpu_set_t cores;
  // It fails on a machine with more cores than the set holds.
  return ::sched_getaffinity(0, sizeof cores, &cores) != 0 || CPU_COUNT(&cores) > 1;
}

}  // namespace synchrodb::net
