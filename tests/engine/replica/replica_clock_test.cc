// The group's time under clocks that are wrong, one node at a time. How nodes agree on it: the
// simulator's workload `expiry`.
#include <gtest/gtest.h>

#include <map>

#include "engine/replica/clock/group_clock.h"

namespace synchrodb {
namespace {
namespace replica_clock_test {

constexpr Duration kHour = seconds(3600);

std::vector<NodeId> three_voters() {
  return {NodeId{1}, NodeId{2}, NodeId{3}};
}
constexpr Duration kTurn = milliseconds(80);
constexpr WallTime kEpoch{1'700'000'000'000'000'000};

// A leader of three, or whatever the test says, that hears of the others each turn.
class Leader {
 public:
  std::vector<NodeId> voters = three_voters();
  // How far the civil clocks are ahead of the truth.
  std::map<NodeId, Duration> errors;
  WallTime stamp;
  GroupClock clock;

  WallTime truth() const { return kEpoch + (now_ - Instant{}); }
  Duration ahead() const { return clock.read(now_) - truth(); }

  void turn(bool leads = true) {
    now_ = now_ + kTurn;
    for (const NodeId voter : voters) {
      if (voter != NodeId{1}) clock.hear(now_, voter, truth() + errors[voter], false);
    }
    const WallTime reading = truth() + errors[NodeId{1}];
    clock.advance(Now{now_, {reading, reading, true}}, stamp, voters, leads);
  }
  // A turn after a sleep, before any follower has answered.
  void wake_after(Duration sleep, Leader& awake) {
    awake.run(sleep);
    now_ = awake.now_;
    clock.copy(awake.clock, now_, stamp);
    const WallTime reading = truth() + errors[NodeId{1}];
    clock.advance(Now{now_, {reading, reading, true}}, stamp, voters, true);
  }
  // The greatest distance from the truth on the way, and that time never fell.
  Duration run(Duration span) {
    Duration furthest;
    for (const Instant end = now_ + span; now_ < end;) {
      const WallTime before = clock.read(now_);
      turn();
      EXPECT_GE(clock.read(now_), before);
      furthest = std::max({furthest, ahead(), ahead() * -1});
    }
    return furthest;
  }

 private:
  Instant now_{1'000'000'000};
};

TEST(GroupClock, IsTheCivilClockWhereAllAreRight) {
  Leader leader;
  EXPECT_EQ(leader.run(seconds(100)), Duration{});
  EXPECT_FALSE(leader.clock.far());
}

TEST(GroupClock, DoesNotFollowALeadersWrongClock) {
  for (const Duration error : {kHour * 24, kHour * -24, seconds(10), seconds(-10)}) {
    Leader leader;
    leader.run(seconds(10));
    leader.errors[NodeId{1}] = error;
    EXPECT_LE(leader.run(seconds(3)), milliseconds(1));
    EXPECT_TRUE(leader.clock.far());
    EXPECT_EQ(leader.clock.own_ahead(), error);
    // However long it lasts.
    EXPECT_LE(leader.run(seconds(600)), milliseconds(1));
    leader.errors.clear();
    EXPECT_LE(leader.run(seconds(600)), milliseconds(1));
    EXPECT_FALSE(leader.clock.far());
  }
}

TEST(GroupClock, DoesNotFollowAWrongClockAfterASleep) {
  for (const Duration error : {kHour, kHour * -1}) {
    Leader awake;
    Leader sleeper;
    for (Leader* group : {&awake, &sleeper}) {
      group->run(seconds(10));
      group->errors[NodeId{1}] = error;
    }
    for (int wakings = 0; wakings < 3; ++wakings) {
      sleeper.wake_after(seconds(100), awake);
      EXPECT_EQ(sleeper.ahead(), Duration{});
      EXPECT_EQ(sleeper.clock.beyond_civil(), Duration{});
    }
    EXPECT_LE(sleeper.run(seconds(100)), milliseconds(1));
  }
}

TEST(GroupClock, ADeposedLeadersMessageDoesNotTurnBackALeaderThatHasSlept) {
  Leader awake;
  awake.run(seconds(10));
  GroupClock clock;
  const Instant slept = Instant{} + seconds(9);
  const WallTime reading = awake.truth() + seconds(-1);
  clock.advance(Now{slept, {reading, reading, true}}, {}, three_voters(), true);

  const Instant woke = slept + seconds(1);
  const WallTime told = awake.truth() + milliseconds(100);  // ahead of the group that is awake
  clock.copy(awake.clock, woke, told);
  clock.hear(woke, NodeId{2}, told + seconds(-1), true);
  EXPECT_GE(clock.read(woke), told);
}

TEST(GroupClock, ASingleNodeDoesNotFollowAMomentsWrongClock) {
  Leader leader;
  leader.voters = {NodeId{1}};
  leader.run(seconds(10));
  leader.errors[NodeId{1}] = kHour * 24;
  EXPECT_EQ(leader.run(seconds(30)), Duration{});
  leader.errors.clear();
  EXPECT_EQ(leader.run(seconds(100)), Duration{});
}

TEST(GroupClock, FollowsAJumpThatLasts) {
  Leader alone;
  alone.voters = {NodeId{1}};
  alone.run(seconds(10));
  alone.errors[NodeId{1}] = kHour;
  alone.run(GroupClock::kDoubt + seconds(2));
  EXPECT_EQ(alone.ahead(), kHour);
  // Two voters do not contradict each other until both have jumped.
  Leader two;
  two.voters = {NodeId{1}, NodeId{2}};
  two.run(seconds(10));
  two.errors[NodeId{1}] = kHour;
  EXPECT_LE(two.run(seconds(300)), milliseconds(1));
  two.errors[NodeId{2}] = kHour;
  two.run(GroupClock::kDoubt + seconds(2));
  EXPECT_EQ(two.ahead(), kHour);
}

TEST(GroupClock, SteersTowardsAClockThatIsALittleOff) {
  for (const Duration error : {milliseconds(500), milliseconds(-500)}) {
    Leader leader;
    leader.run(seconds(10));
    for (const NodeId voter : leader.voters) leader.errors[voter] = error;
    leader.run(seconds(1));
    EXPECT_LE(std::max(leader.ahead(), leader.ahead() * -1), milliseconds(55));
    leader.run(seconds(10));
    EXPECT_EQ(leader.ahead(), error);
  }
}

TEST(GroupClock, GoesOnFromAStampThatIsAhead) {
  Leader leader;
  leader.stamp = kEpoch + kHour * 24;
  leader.run(seconds(1));
  const WallTime before = leader.clock.read(Instant{});
  leader.run(seconds(100));
  const Duration lost = before - leader.clock.read(Instant{});
  EXPECT_GE(lost, Duration{});
  EXPECT_LE(lost, seconds(100) / GroupClock::kSteering);
  EXPECT_TRUE(leader.clock.far());
  EXPECT_EQ(leader.clock.beyond_civil(), leader.ahead());
}

TEST(GroupClock, IsBeyondCivilTimeOnlyForCertain) {
  Leader leader;
  leader.run(seconds(10));
  leader.errors[NodeId{1}] = kHour * -1;
  leader.run(seconds(100));
  EXPECT_EQ(leader.clock.beyond_civil(), Duration{});
  Leader alone;
  alone.voters = {NodeId{1}};
  alone.run(seconds(10));
  alone.errors[NodeId{1}] = kHour * -1;
  alone.run(seconds(10));
  EXPECT_EQ(alone.clock.beyond_civil(), Duration{});
  alone.run(GroupClock::kDoubt);
  EXPECT_GT(alone.clock.beyond_civil(), kHour - seconds(10));
}

// After a restart of all nodes, the one with the wrong clock may be elected.
TEST(GroupClock, AFirstLeaderAsksTheOthers) {
  for (const Duration error : {kHour * 24, kHour * -24}) {
    Leader leader;
    leader.errors[NodeId{1}] = error;
    leader.turn(false);
    leader.turn();
    EXPECT_EQ(leader.ahead(), Duration{});
    EXPECT_LE(leader.run(seconds(100)), milliseconds(1));
  }
}

TEST(GroupClock, AFirstLeaderOutvotesAWrongClockOnceItHearsEnoughOthers) {
  const std::vector<NodeId> voters{NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}};
  const Instant now{5'000'000'000};
  const auto ahead_after = [&](const std::vector<Duration>& errors_of_others) {
    GroupClock clock;
    std::size_t next = 1;
    for (const Duration error : errors_of_others)
      clock.hear(now, voters[next++], kEpoch + error, false);
    for (const bool leads : {false, true})
      clock.advance(Now{now, {kEpoch, kEpoch, true}}, {}, voters, leads);
    return clock.read(now) - kEpoch;
  };
  EXPECT_EQ(ahead_after({kHour * -1, {}, {}}), Duration{});
  EXPECT_EQ(ahead_after({kHour, kHour, {}}), Duration{});
  // Among three clocks of five, the two that agree may be the wrong ones.
  EXPECT_EQ(ahead_after({kHour, kHour}), Duration{});
  EXPECT_EQ(ahead_after({kHour * -1, {}}), kHour * -1);
}

TEST(GroupClock, ASuccessorGoesOnFromItsPredecessorsTime) {
  GroupClock clock;
  const std::vector<NodeId> voters{NodeId{1}, NodeId{2}, NodeId{3}};
  Instant now{5'000'000'000};
  // Heartbeats that take between 1 and 500 ms.
  for (int i = 0; i < 100; ++i) {
    now = now + kTurn;
    const Duration late = milliseconds(i % 10 == 0 ? 1 : 500);
    clock.hear(now, NodeId{2}, kEpoch + (now - Instant{} - late), true);
    const WallTime wrong = kEpoch + kHour;
    clock.advance(Now{now, {wrong, wrong, true}}, {}, voters, false);
  }
  const Duration behind = kEpoch + (now - Instant{}) - clock.read(now);
  EXPECT_GE(behind, Duration{});
  EXPECT_LE(behind, milliseconds(6));
  EXPECT_TRUE(clock.far());
}

// A machine that slept has missed what its monotonic clock did not count.
TEST(GroupClock, ASuccessorThatSleptIsSetRightByAMajority) {
  Leader leader;
  leader.run(seconds(10));
  leader.turn(false);
  for (const NodeId voter : leader.voters) leader.errors[voter] = seconds(30);
  leader.turn();
  EXPECT_EQ(leader.ahead(), seconds(30));
}

// Again and again, as a virtual machine whose host is overloaded.
TEST(GroupClock, ALeaderThatSleepsAgainAndAgainIsSetRightAfterAMinute) {
  for (const Duration sleep : {milliseconds(400), seconds(2)}) {
    Leader leader;
    leader.run(seconds(10));
    Duration slept;
    for (Duration passed; passed < seconds(600); passed = passed + seconds(10)) {
      slept = slept + sleep;
      for (const NodeId voter : leader.voters) leader.errors[voter] = slept;
      leader.run(seconds(10));
      EXPECT_LE(slept - leader.ahead(), sleep * 13);
    }
  }
}

// As guests do that follow the clock of one host.
TEST(GroupClock, ClocksThatAreSetWrongTogetherAreNotBelievedForAMoment) {
  Leader leader;
  leader.run(seconds(10));
  for (const NodeId voter : leader.voters) leader.errors[voter] = kHour;
  EXPECT_LE(leader.run(seconds(30)), milliseconds(1));
  leader.errors.clear();
  EXPECT_LE(leader.run(seconds(100)), milliseconds(1));
}

TEST(GroupClock, KnowsNothingOfMembersThatDoNotSay) {
  GroupClock clock;
  clock.hear(Instant{1}, NodeId{2}, WallTime{}, true);
  EXPECT_EQ(clock.ahead(NodeId{2}, Instant{1}), std::nullopt);
  clock.hear(Instant{1}, NodeId{2}, kEpoch, false);
  EXPECT_NE(clock.ahead(NodeId{2}, Instant{1}), std::nullopt);
  EXPECT_EQ(clock.ahead(NodeId{2}, Instant{seconds(11).ns}), std::nullopt);
}

}  // namespace replica_clock_test
}  // namespace
}  // namespace synchrodb
