// When the loop may poll instead of sleeping, and for how long.
#include "net/loop/busy_poll.h"

#include <gtest/gtest.h>

namespace synchrodb::net {
namespace {
namespace busy_poll_test {

constexpr Instant kNow{1'000'000'000};
constexpr Duration kLimit = microseconds(300);

// Has worked for long, and `waiting` fibers have just begun to wait.
BusyPoll after_round_trip(Duration took, std::size_t waiting = BusyPoll::kLeastWaiting) {
  BusyPoll poll;
  poll.set_limit(kLimit);
  poll.note_work(seconds(1));
  poll.begin_round_trip(kNow - took);
  poll.end_round_trip(took);
  for (std::size_t i = 0; i < waiting; ++i) poll.begin_round_trip(kNow);
  return poll;
}

TEST(BusyPolling, NeedsManyFibersThatWait) {
  EXPECT_EQ(after_round_trip(microseconds(100)).allowance(kNow), kLimit);
  EXPECT_EQ(after_round_trip(microseconds(100), BusyPoll::kLeastWaiting - 1).allowance(kNow),
            Duration{});
}

TEST(BusyPolling, NeedsAShortRoundTrip) {
  EXPECT_EQ(after_round_trip(BusyPoll::kLongestRoundTrip).allowance(kNow), kLimit);
  EXPECT_EQ(after_round_trip(milliseconds(30)).allowance(kNow), Duration{});
  EXPECT_EQ(after_round_trip(Duration{}).allowance(kNow), Duration{});
}

TEST(BusyPolling, EndsWhenNobodyBeginsToWait) {
  const BusyPoll poll = after_round_trip(microseconds(100));
  EXPECT_EQ(poll.allowance(kNow + BusyPoll::kKeptUp / 2), kLimit);
  EXPECT_EQ(poll.allowance(kNow + BusyPoll::kKeptUp), Duration{});
}

TEST(BusyPolling, TakesNoLongerThanTheWork) {
  BusyPoll poll = after_round_trip(microseconds(100));
  poll.note_polled(kLimit);
  Duration worked;
  for (int turn = 0; turn < 1'000; ++turn) {
    const Duration work = microseconds(turn % 50);
    poll.note_work(work);
    worked = worked + work;
    const Duration allowed = poll.allowance(kNow);
    if (allowed > Duration{}) poll.note_polled(allowed + microseconds(5));  // it runs over
  }
  EXPECT_GE(poll.polled(), worked);
  EXPECT_LE(poll.polled(), kLimit + worked + microseconds(5));
}

TEST(BusyPolling, APreemptedPollCostsNoMoreThanTheLimit) {
  BusyPoll poll = after_round_trip(microseconds(100));
  poll.note_polled(seconds(1));
  poll.note_work(microseconds(10));
  EXPECT_EQ(poll.allowance(kNow), microseconds(10));
}

TEST(BusyPolling, StopsAtOnceWhenTurnedOff) {
  BusyPoll poll = after_round_trip(microseconds(100));
  poll.set_limit(Duration{});
  EXPECT_EQ(poll.allowance(kNow), Duration{});
  poll.note_work(seconds(1));
  EXPECT_EQ(poll.allowance(kNow), Duration{});
}

}  // namespace busy_poll_test
}  // namespace
}  // namespace synchrodb::net
