// What every member has said that it knows.
#include <gtest/gtest.h>

#include "tests/consensus/support/test_cluster.h"

namespace synchrodb::test {
namespace {
namespace feature_level_test {

constexpr NodeId kLeader{1};

void deliver_all(TestCluster& cluster) {
  for (int turn = 0; turn < 1'000 && !cluster.network.empty(); ++turn) {
    cluster.deliver(std::size_t{0});
    for (auto& [id, node] : cluster.nodes) {
      if (node.raft) cluster.sync(id);
    }
  }
}

void hear_from_all(TestCluster& cluster) {
  cluster.advance(milliseconds(100));
  cluster.timeout(kLeader);
  deliver_all(cluster);
}

void restart_with(TestCluster& cluster, NodeId id, std::uint32_t level) {
  cluster.crash(id);
  cluster.node(id).options.feature_level = level;
  cluster.restart(id);
}

TestCluster three_nodes() {
  RaftOptions options;
  options.feature_level = 2;
  return TestCluster(1, options);
}

void elect(TestCluster& cluster) {
  cluster.advance(seconds(10));
  cluster.timeout(kLeader);
  deliver_all(cluster);
  hear_from_all(cluster);
  ASSERT_EQ(cluster.leader(), kLeader);
}

TEST(FeatureLevel, IsThatOfTheMemberWhoKnowsLeast) {
  TestCluster cluster = three_nodes();
  cluster.found({{NodeId{1}, NodeId{2}, NodeId{3}}, {}, {}, true});
  restart_with(cluster, NodeId{3}, 1);
  elect(cluster);
  const Raft& leader = *cluster.node(kLeader).raft;
  EXPECT_EQ(leader.common_feature_level(), 1U);
  EXPECT_EQ(cluster.node(NodeId{2}).raft->common_feature_level(), 0U) << "only a leader knows";
  restart_with(cluster, NodeId{3}, 2);
  hear_from_all(cluster);
  EXPECT_EQ(leader.common_feature_level(), 2U);
  // Back again: what it said before is no longer true.
  restart_with(cluster, NodeId{3}, 0);
  hear_from_all(cluster);
  EXPECT_EQ(leader.common_feature_level(), 0U);
}

TEST(FeatureLevel, WhoHasNotAnsweredKnowsNothingAndLearnersCount) {
  TestCluster cluster = three_nodes();
  cluster.found({{NodeId{1}, NodeId{2}, NodeId{3}}, {}, {}, true});
  cluster.crash(NodeId{3});
  elect(cluster);
  const Raft& leader = *cluster.node(kLeader).raft;
  EXPECT_EQ(leader.common_feature_level(), 0U);
  cluster.restart(NodeId{3});
  hear_from_all(cluster);
  EXPECT_EQ(leader.common_feature_level(), 2U);
  cluster.join(NodeId{4});
  ASSERT_TRUE(std::holds_alternative<Proposed>(cluster.change(kLeader, {{}, {NodeId{4}}, {}})));
  EXPECT_EQ(leader.common_feature_level(), 0U);
  hear_from_all(cluster);
  EXPECT_EQ(leader.common_feature_level(), 2U);
}

}  // namespace feature_level_test
}  // namespace
}  // namespace synchrodb::test
