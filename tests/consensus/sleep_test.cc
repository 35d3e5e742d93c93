// When an idle group may sleep, what wakes it, and who campaigns first afterwards.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <vector>

#include "tests/consensus/support/test_cluster.h"

namespace synchrodb::test {
namespace {
namespace sleep_test {

class Sleep : public testing::Test {
 protected:
  static constexpr NodeId kFirst{1};
  static constexpr NodeId kSecond{2};
  static constexpr NodeId kThird{3};

  void SetUp() override {
    cluster_.found({{kFirst, kSecond, kThird}, {}, {}, true});
    cluster_.advance(seconds(10));
    cluster_.timeout(kFirst);
    settle();
    heartbeat();
    ASSERT_EQ(cluster_.leader(), kFirst);
  }
  void TearDown() override { EXPECT_EQ(cluster_.violation, std::nullopt); }

  void settle() {
    for (bool more = true; more; more = !cluster_.network.empty()) {
      if (!cluster_.network.empty()) cluster_.deliver(std::size_t{0});
      for (auto& [id, node] : cluster_.nodes) {
        if (node.raft) cluster_.sync(id);
      }
    }
  }
  void heartbeat() {
    cluster_.advance(milliseconds(100));
    cluster_.timeout(kFirst);
    settle();
  }

  Raft& raft(NodeId id) { return *cluster_.node(id).raft; }
  Now now(NodeId id) { return cluster_.now(cluster_.node(id)); }
  bool leader_sleeps(const std::vector<NodeId>& present = {kSecond, kThird}) {
    return raft(kFirst).sleep_as_leader(present);
  }
  Instant deadline(NodeId id) {
    cluster_.drain(id);
    return cluster_.node(id).deadline;
  }

  TestCluster cluster_{1, RaftOptions{}};
};

TEST_F(Sleep, ASleepingGroupHasNoDeadlineAndSendsNothing) {
  ASSERT_TRUE(leader_sleeps());
  ASSERT_TRUE(raft(kSecond).sleep_as_follower(now(kSecond).mono, 0));
  cluster_.advance(seconds(60));
  for (const NodeId id : {kFirst, kSecond}) {
    cluster_.timeout(id);
    EXPECT_EQ(deadline(id), kNever);
  }
  EXPECT_TRUE(cluster_.network.empty());
  EXPECT_EQ(cluster_.leader(), kFirst);
}

TEST_F(Sleep, TheLeaderWaitsUntilItsFollowersKnowTheCommitIndex) {
  cluster_.propose(kFirst, "x");
  EXPECT_FALSE(leader_sleeps());
  settle();
  ASSERT_EQ(raft(kFirst).commit(), raft(kFirst).log().last());
  ASSERT_LT(raft(kSecond).commit(), raft(kFirst).commit());
  EXPECT_FALSE(leader_sleeps());
  heartbeat();
  EXPECT_TRUE(leader_sleeps());
}

TEST_F(Sleep, AnAbsentMinorityMayLag) {
  cluster_.crash(kThird);
  cluster_.propose(kFirst, "x");
  settle();
  heartbeat();
  EXPECT_FALSE(leader_sleeps());
  EXPECT_FALSE(leader_sleeps({}));
  EXPECT_TRUE(leader_sleeps({kSecond}));
}

TEST_F(Sleep, AReadWakesTheLeaderAndNeedsAQuorum) {
  ASSERT_TRUE(leader_sleeps());
  cluster_.advance(seconds(60));
  cluster_.read(kFirst, ReadMode::kLease);
  EXPECT_FALSE(raft(kFirst).status().asleep);
  EXPECT_EQ(cluster_.reads_ok, 0U);
  settle();
  EXPECT_EQ(cluster_.reads_ok, 1U);
}

TEST_F(Sleep, ALateAnswerToAHeartbeatDoesNotWakeTheLeader) {
  cluster_.advance(milliseconds(100));
  cluster_.timeout(kFirst);
  ASSERT_TRUE(leader_sleeps());
  settle();
  EXPECT_TRUE(raft(kFirst).status().asleep);
}

TEST_F(Sleep, AWokenLeaderWithoutAQuorumStepsDown) {
  ASSERT_TRUE(leader_sleeps());
  cluster_.crash(kSecond);
  cluster_.crash(kThird);
  raft(kFirst).wake(now(kFirst));
  cluster_.timeout(kFirst);
  EXPECT_EQ(raft(kFirst).status().role, Role::kLeader);
  cluster_.advance(cluster_.options.election_timeout);
  cluster_.timeout(kFirst);
  EXPECT_EQ(raft(kFirst).status().role, Role::kFollower);
}

TEST_F(Sleep, WokenFollowersCampaignInTurn) {
  const Duration timeout = cluster_.options.election_timeout;
  std::set<NodeId> first;
  for (const std::uint64_t turn : {2U, 3U}) {
    std::vector<Duration> waits;
    for (const NodeId id : {kSecond, kThird}) {
      ASSERT_TRUE(raft(id).sleep_as_follower(now(id).mono, turn));
      raft(id).wake(now(id));
      waits.push_back(deadline(id) - now(id).mono);
    }
    const auto [earlier, later] = std::minmax(waits[0], waits[1]);
    EXPECT_GT(earlier, timeout);
    EXPECT_LT(earlier, timeout + timeout / 10);
    EXPECT_EQ(later - earlier, timeout / 2);
    first.insert(waits[0] < waits[1] ? kSecond : kThird);
  }
  EXPECT_EQ(first.size(), 2U);
}

}  // namespace sleep_test
}  // namespace
}  // namespace synchrodb::test
