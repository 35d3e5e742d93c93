// A node that keeps its log in memory alone comes back empty, and must be caught up again.
#include <gtest/gtest.h>

#include "tests/consensus/support/test_cluster.h"

namespace synchrodb::test {
namespace {
namespace volatile_log_test {

constexpr NodeId kLeader{1};
constexpr NodeId kRestarted{3};

void exchange_all(TestCluster& cluster) {
  do {
    for (const auto& [id, node] : cluster.nodes) cluster.sync(id);
    for (FlyingMessage& flying : std::exchange(cluster.network, {})) {
      cluster.deliver(std::move(flying));
    }
    for (const auto& [id, node] : cluster.nodes) cluster.sync(id);
  } while (!cluster.network.empty());
}

void beat(TestCluster& cluster) {
  for (int i = 0; i < 3; ++i) {
    cluster.advance(cluster.options.heartbeat_interval);
    cluster.timeout(kLeader);
    exchange_all(cluster);
  }
}

TestCluster led_cluster() {
  RaftOptions options;
  options.volatile_log = true;
  TestCluster cluster(1, options);
  Configuration three;
  three.voters = {kLeader, NodeId{2}, kRestarted};
  cluster.found(three);
  cluster.advance(seconds(10));
  cluster.timeout(kLeader);
  exchange_all(cluster);
  cluster.propose(kLeader, "x");
  beat(cluster);
  return cluster;
}

void restart_empty(TestCluster& cluster) {
  cluster.crash(kRestarted);
  cluster.node(kRestarted).disk = {};
  cluster.restart(kRestarted);
}

TEST(VolatileLog, AFollowerThatComesBackEmptyCatchesUpUnderTheSameLeader) {
  TestCluster cluster = led_cluster();
  // The last time it runs a release that sends no nonce.
  for (const bool sends_nonce : {true, true, false}) {
    cluster.node(kRestarted).options.volatile_log = sends_nonce;
    restart_empty(cluster);
    beat(cluster);
    ASSERT_EQ(cluster.leader(), kLeader);
    EXPECT_EQ(cluster.node(kRestarted).applied, cluster.node(kLeader).raft->log().last());
    EXPECT_EQ(cluster.node(kRestarted).state, cluster.node(kLeader).state);
  }
  EXPECT_FALSE(cluster.violation) << *cluster.violation;
}

TEST(VolatileLog, ANodeThatIsLoadingASnapshotDoesNotCampaign) {
  TestCluster cluster = led_cluster();
  Raft& loading = *cluster.node(kRestarted).raft;
  SnapshotChunk whole;
  whole.term = loading.term();
  whole.meta = {Index{50}, loading.term(), cluster.founders, Index{1}};
  whole.total = 1;
  whole.data = std::make_shared<const std::string>("s");
  cluster.deliver({kLeader, kRestarted, whole});
  cluster.advance(seconds(10));
  cluster.timeout(kRestarted);
  EXPECT_EQ(loading.status().role, Role::kFollower);
  EXPECT_EQ(loading.status().leader_commit, loading.commit()) << "that leader's word is void";
}

TEST(VolatileLog, ALateReplyWithAKnownNonceWakesNoLeader) {
  TestCluster cluster = led_cluster();
  cluster.advance(cluster.options.heartbeat_interval);
  cluster.timeout(kLeader);
  ASSERT_FALSE(cluster.network.empty());
  Raft& leader = *cluster.node(kLeader).raft;
  const NodeId present[] = {kLeader, NodeId{2}, kRestarted};
  ASSERT_TRUE(leader.sleep_as_leader(present));
  exchange_all(cluster);
  EXPECT_TRUE(leader.status().asleep);
}

TEST(VolatileLog, ATransferToAFollowerThatCameBackEmptyDeposesNoLeader) {
  TestCluster cluster = led_cluster();
  restart_empty(cluster);
  ASSERT_TRUE(cluster.transfer(kLeader, kRestarted));
  exchange_all(cluster);
  EXPECT_EQ(cluster.leader(), kLeader);
}

}  // namespace volatile_log_test
}  // namespace
}  // namespace synchrodb::test
