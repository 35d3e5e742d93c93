#include "engine/server/peers/pop_window.h"

#include <gtest/gtest.h>

#include <map>
#include <vector>

namespace synchrodb {
namespace {

class PopWindowTest : public ::testing::Test {
 protected:
  using Presence = Responder::Presence;
  static constexpr NodeId kNode{2};

  void pass(std::int64_t ms) { now_ = now_ + milliseconds(ms); }

  Instant now_ = Instant{} + seconds(1);
  std::map<NodeId, Instant> heard_{{kNode, now_}, {NodeId{3}, now_}};
  std::vector<NodeId> pings_;
  PopWindow window_{{[this] { return now_; }, [this](NodeId node) { return heard_.at(node); },
                     [this](NodeId node, Instant) { pings_.push_back(node); }}};
};

TEST_F(PopWindowTest, ANodeThatWasJustHeardGetsAnyNumberOfElements) {
  for (int i = 0; i < 100; ++i) EXPECT_EQ(window_.reserve(kNode), Presence::kPresent);
  EXPECT_TRUE(pings_.empty());
}

TEST_F(PopWindowTest, AQuietNodeGetsOneElementAndMoreOnceItHasAnswered) {
  pass(50);
  EXPECT_EQ(window_.reserve(kNode), Presence::kPresent);
  EXPECT_EQ(window_.reserve(kNode), Presence::kInDoubt);
  EXPECT_EQ(window_.reserve(NodeId{3}), Presence::kPresent);
  pass(100);
  EXPECT_EQ(window_.reserve(kNode), Presence::kInDoubt);
  EXPECT_EQ(pings_, std::vector{kNode});
  heard_[kNode] = now_;
  EXPECT_EQ(window_.reserve(kNode), Presence::kPresent);
  EXPECT_EQ(window_.reserve(kNode), Presence::kPresent);
}

TEST_F(PopWindowTest, ANodeThatDoesNotAnswerIsAbsentUntilItIsHeard) {
  pass(50);
  EXPECT_EQ(window_.reserve(kNode), Presence::kPresent);
  EXPECT_EQ(window_.reserve(kNode), Presence::kInDoubt);
  pass(300);
  EXPECT_EQ(window_.reserve(kNode), Presence::kAbsent);
  heard_[kNode] = now_;
  pass(50);
  EXPECT_EQ(window_.reserve(kNode), Presence::kPresent);
  EXPECT_EQ(window_.reserve(kNode), Presence::kInDoubt);
}

}  // namespace
}  // namespace synchrodb
