// A node that has left a group drops its log, and keeps the promises that it made with it.
#include <gtest/gtest.h>

#include "tests/consensus/support/test_cluster.h"

namespace synchrodb::test {
namespace {
namespace drop_test {

constexpr NodeId kLeader{1};
constexpr NodeId kLeaver{2};
constexpr NodeId kLagging{3};
constexpr NodeId kNewcomer{4};

// Node 3 misses everything after the founding. Then node 4 takes the place of node 2.
class Drop : public ::testing::Test {
 protected:
  Drop() : cluster_(1, {}) {
    cluster_.found({{kLeader, kLeaver, kLagging}, {}, {}});
    fire(kLeader);
    cluster_.crash(kLagging);
    cluster_.propose(kLeader, "committed by nodes 1 and 2");
    exchange_all();
    cluster_.join(kNewcomer);
    change({{}, {kNewcomer}, {}});
    change({{kNewcomer}, {}, {kLeaver}});
    removed_at_ = raft(kLeader).commit();
    term_ = raft(kLeader).term();
  }

  const Raft& raft(NodeId id) { return *cluster_.node(id).raft; }

  void exchange_all() {
    do {
      for (const auto& [id, node] : cluster_.nodes) cluster_.sync(id);
      for (FlyingMessage& flying : std::exchange(cluster_.network, {}))
        cluster_.deliver(std::move(flying));
      for (const auto& [id, node] : cluster_.nodes) cluster_.sync(id);
    } while (!cluster_.network.empty());
  }
  void fire(NodeId id, Duration after = seconds(10)) {
    cluster_.advance(after);
    cluster_.timeout(id);
    exchange_all();
  }
  void change(const ConfigurationChange& change) {
    EXPECT_TRUE(std::holds_alternative<Proposed>(cluster_.change(kLeader, change)));
    for (int i = 0; i < 4; ++i) fire(kLeader, cluster_.options.heartbeat_interval);
  }

  TestCluster cluster_;
  Index removed_at_;
  Term term_;
};

TEST_F(Drop, DeletesTheLogAndKeepsTermAndVote) {
  const HardState before = raft(kLeaver).hard_state();
  ASSERT_TRUE(cluster_.drop(kLeaver, term_, removed_at_));
  exchange_all();
  const TestDisk& disk = cluster_.node(kLeaver).disk;
  EXPECT_TRUE(disk.entries.empty());
  EXPECT_EQ(disk.hard_state, (HardState{before.term, before.voted_for, term_, removed_at_}));
}

// Nodes 2 and 3 are a majority of the only configuration that node 3 knows.
TEST_F(Drop, AnEmptyReplicaDoesNotElectAMemberThatMissedItsRemoval) {
  ASSERT_TRUE(cluster_.drop(kLeaver, term_, removed_at_));
  exchange_all();
  for (const NodeId id : {kLeader, kNewcomer, kLeaver}) cluster_.crash(id);
  for (const NodeId id : {kLeaver, kLagging}) cluster_.restart(id);
  for (int attempt = 0; attempt < 3; ++attempt) {
    fire(kLagging);
    fire(kLeaver);
  }
  EXPECT_EQ(cluster_.leader(), NodeId{});
  EXPECT_EQ(cluster_.violation, std::nullopt);
}

TEST_F(Drop, ANodeThatReturnsCatchesUpAndRefusesTheOldRemoval) {
  ASSERT_TRUE(cluster_.drop(kLeaver, term_, removed_at_));
  exchange_all();
  change({{}, {kLeaver}, {}});
  EXPECT_FALSE(raft(kLeaver).recovering());
  EXPECT_EQ(cluster_.node(kLeaver).state, cluster_.node(kLeader).state);
  EXPECT_FALSE(cluster_.drop(kLeaver, term_, removed_at_));
  EXPECT_EQ(cluster_.violation, std::nullopt);
}

TEST_F(Drop, ALeaderNeverDrops) {
  EXPECT_FALSE(cluster_.drop(kLeader, term_, removed_at_));
}

}  // namespace drop_test
}  // namespace
}  // namespace synchrodb::test
