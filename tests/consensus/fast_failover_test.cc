// What followers make of the hint that their leader cannot be reached.
#include <gtest/gtest.h>

#include <optional>

#include "tests/consensus/support/test_cluster.h"

namespace synchrodb::test {
namespace {
namespace fast_failover_test {

class FastFailover : public testing::Test {
 protected:
  static constexpr NodeId kLeader{1};
  static constexpr NodeId kSecond{2};
  static constexpr NodeId kThird{3};

  void start(LeaseKind lease, bool pre_vote = true) {
    RaftOptions options;
    options.fast_failover = true;
    options.lease = lease;
    options.pre_vote = pre_vote;
    cluster_.emplace(1, options);
    cluster_->found({{kLeader, kSecond, kThird}, {}, {}, true});
    cluster_->advance(seconds(10));
    cluster_->timeout(kLeader);
    run_for(100);
    ASSERT_EQ(cluster_->leader(), kLeader);
  }
  void TearDown() override { EXPECT_EQ(cluster_->violation, std::nullopt); }

  void run_for(int ms) {
    for (; ms > 0; ms -= 5) {
      for (bool more = true; more; more = !cluster_->network.empty()) {
        if (!cluster_->network.empty()) cluster_->deliver(std::size_t{0});
        for (const auto& [id, node] : cluster_->nodes) {
          if (node.raft) cluster_->sync(id);
        }
      }
      cluster_->advance(milliseconds(5));
      for (const NodeId id : {kLeader, kSecond, kThird}) cluster_->timeout(id);
    }
  }
  Raft& raft(NodeId id) { return *cluster_->node(id).raft; }
  void hint(NodeId id) { raft(id).on_unreachable(cluster_->now(cluster_->node(id)), kLeader, 0); }
  void kill_leader() {
    cluster_->crash(kLeader);
    run_for(5);
    hint(kSecond);
    hint(kThird);
  }

  std::optional<TestCluster> cluster_;
};

TEST_F(FastFailover, TheFirstInLineCommitsWithinAHeartbeat) {
  start(LeaseKind::kNone);
  kill_leader();
  run_for(80);
  EXPECT_EQ(cluster_->leader(), kSecond);
  EXPECT_EQ(raft(kSecond).commit(), raft(kSecond).log().last());
}

TEST_F(FastFailover, OneWrongHintDeposesNobody) {
  start(LeaseKind::kNone);
  const Term term = raft(kLeader).term();
  bool rehearsed = false;
  for (int i = 0; i < 200; ++i) {
    hint(kSecond);
    run_for(5);
    rehearsed = rehearsed || raft(kSecond).status().role == Role::kPreCandidate;
  }
  EXPECT_TRUE(rehearsed);
  EXPECT_EQ(cluster_->leader(), kLeader);
  EXPECT_EQ(raft(kSecond).term(), term);
}

TEST_F(FastFailover, ASuccessorWaitsOutTheLogsLease) {
  start(LeaseKind::kLog);
  cluster_->propose(kLeader, "x");
  run_for(20);
  kill_leader();
  run_for(680);
  ASSERT_EQ(cluster_->leader(), kSecond);
  EXPECT_LT(raft(kSecond).commit(), raft(kSecond).log().last());
  run_for(50);
  EXPECT_EQ(raft(kSecond).commit(), raft(kSecond).log().last());
}

TEST_F(FastFailover, TheClassicalLeaseIgnoresTheHint) {
  start(LeaseKind::kClassical);
  kill_leader();
  run_for(700);
  EXPECT_EQ(raft(kSecond).leader(), kLeader);
}

TEST_F(FastFailover, WithoutPreVoteTheHintIsIgnored) {
  start(LeaseKind::kNone, false);
  kill_leader();
  run_for(700);
  EXPECT_EQ(raft(kSecond).leader(), kLeader);
}

}  // namespace fast_failover_test
}  // namespace
}  // namespace synchrodb::test
