// Which node a gateway asks on behalf of its clients, and what it keeps from older nodes.
#include "engine/connection/gateway.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "engine/placement/refusal.h"
#include "engine/requests/errors.h"
#include "engine/requests/feature_level.h"
#include "engine/router/retry.h"
#include "tests/engine/support/scripted_nodes.h"

namespace synchrodb {
namespace {
namespace gateway_test {

using testing::Status;

class GatewayTest : public testing::WithScriptedNodes {};

// A leader that was cut off does not answer: without the node's own news of another, each client of
// the pool would wait for it once more.
TEST_F(GatewayTest, AGatewayBeginsWithTheLeaderThatItsNodeKnows) {
  Gateway gateway = make_gateway();
  nodes_.then(Status::kOk);
  leader_ = NodeId{3};
  gateway.read("", ReadConsistency::kLinearizable);
  leader_ = NodeId{2};
  gateway.read("", ReadConsistency::kLinearizable);
  leader_ = NodeId{};
  gateway.read("", ReadConsistency::kLinearizable);
  EXPECT_EQ(nodes_.asked, (std::vector<std::uint64_t>{3, 2, 1}));
}

TEST_F(GatewayTest, AStaleReadOfAGatewayNeedsNoOtherNode) {
  Gateway gateway = make_gateway();
  nodes_.then(Status::kOk);
  leader_ = NodeId{3};
  gateway.read("", ReadConsistency::kLinearizable);
  gateway.read("", ReadConsistency::kStale);
  EXPECT_EQ(nodes_.asked, (std::vector<std::uint64_t>{3, 1}));
}

class ReadShortcut : public GatewayTest {
 protected:
  Outcome get(ReadConsistency consistency = ReadConsistency::kLinearizable) {
    return gateway_.read(one_command({"GET", "k"}), kMetaGroup, time_.now(), consistency, false);
  }
  void SetUp() override { leader_ = NodeId{1}; }

  Gateway gateway_{time_, time_, nodes_, random_, NodeId{1}, [this] { return leader_; }, {}};
};

TEST_F(ReadShortcut, AsksTheOwnReplicaOnceAndKeepsTheConsistency) {
  using Kind = ClientRequest::Kind;
  nodes_.then_reply(Reply::bulk("v"), Index{9});
  const Outcome outcome = get();
  EXPECT_EQ(outcome.kind, Outcome::Kind::kOk);
  EXPECT_EQ(outcome.reply, Reply::bulk("v"));
  EXPECT_EQ(outcome.index, Index{9});
  get(ReadConsistency::kLease);
  get(ReadConsistency::kStale);
  EXPECT_EQ(nodes_.kinds, (std::vector{Kind::kRead, Kind::kLeaseRead, Kind::kStaleRead}));
}

TEST_F(ReadShortcut, IsNotTakenByAFollower) {
  leader_ = NodeId{3};
  nodes_.then(Status::kOk);
  get();
  EXPECT_EQ(nodes_.asked, (std::vector<std::uint64_t>{3}));
}

TEST_F(ReadShortcut, OfADeposedLeaderEndsAtTheNewOne) {
  nodes_.then(Status::kNotLeader, 2);
  nodes_.then(Status::kNotLeader, 2);
  nodes_.then(Status::kOk);
  EXPECT_EQ(get().reply, Reply::integer(7));
  EXPECT_EQ(nodes_.asked, (std::vector<std::uint64_t>{1, 1, 2}));
  EXPECT_EQ(nodes_.payloads.back(), nodes_.payloads.front());
}

TEST_F(ReadShortcut, FollowsASlotThatHasMoved) {
  SlotMap moved;
  moved.learn({{0, kHashSlots - 1}, GroupId{2}, 2});
  const Refusal refusal{Refusal::Why::kElsewhere, Reply::bulk(Layout{2, moved}.encode())};
  nodes_.then_reply(refusal.reply(), {});
  nodes_.then_reply(refusal.reply(), {});
  nodes_.then(Status::kOk);
  const Outcome outcome = get();
  EXPECT_EQ(outcome.reply, Reply::integer(7));
  EXPECT_EQ(outcome.group, GroupId{2});
}

TEST_F(ReadShortcut, OfASlotThatStaysLockedSaysSo) {
  for (const bool deposed_first : {false, true}) {
    nodes_.forget_answers();
    if (deposed_first) nodes_.then(Status::kNotLeader);
    nodes_.then_reply(Refusal{}.reply(), {});
    const Outcome outcome = get();
    EXPECT_EQ(outcome.kind, Outcome::Kind::kFailed);
    EXPECT_EQ(outcome.why, outcomes::refused_too_long().why);
    EXPECT_EQ(outcome.reply, outcomes::refused_too_long().reply);
  }
}

TEST_F(ReadShortcut, CountsTowardsTheCommandTimeout) {
  nodes_.then_nothing();
  for (const Duration timeout : {seconds(5), milliseconds(300)}) {
    gateway_.set_timeouts(timeout, timeout * 4 / 5);
    const Instant begin = time_.now();
    EXPECT_EQ(get().kind, Outcome::Kind::kUnknown);
    EXPECT_EQ(time_.now() - begin, timeout);
  }
}

// A read that nobody answered and that was then refused was given up for the same reason.
TEST_F(GatewayTest, WhatOverloadRefusedIsCountedHoweverItBegan) {
  Gateway gateway = make_gateway();
  nodes_.then_nothing();
  nodes_.then(Status::kOverloaded);
  gateway.read("", ReadConsistency::kLinearizable);
  EXPECT_EQ(gateway.overloaded(), 1U);
  gateway.read("", ReadConsistency::kLinearizable);
  EXPECT_EQ(gateway.overloaded(), 2U);
}

TEST_F(GatewayTest, AReplyInPiecesIsPutTogether) {
  const Reply whole = Reply::array({Reply::bulk("first"), Reply::bulk("second")});
  std::string bytes;
  encode(whole, bytes);
  for (std::size_t offset = 0; offset < bytes.size(); offset += 6)
    nodes_.then_piece(bytes, offset, 6);
  leader_ = NodeId{3};
  const Outcome outcome =
      make_gateway().read(encode_command({"KEYS", "*"}), ReadConsistency::kLinearizable);
  EXPECT_EQ(outcome.reply, whole);
  EXPECT_EQ(outcome.index, Index{99});
  EXPECT_EQ(nodes_.asked, (std::vector<std::uint64_t>{3, 3, 3}));
  EXPECT_EQ(nodes_.limits.front(), 16'384U);
}

TEST_F(GatewayTest, WhatNotEveryNodeKnowsIsNotSentToALeaderWhoMightNotKnowIt) {
  Gateway gateway = make_gateway();
  nodes_.then(Status::kOk);
  Request later;
  later.commands = {{"DELEX", "k"}};
  const Outcome refused = gateway.write(later);
  EXPECT_EQ(refused.kind, Outcome::Kind::kFailed);
  EXPECT_TRUE(refused.reply.has_error_code(error_text(InternalError::kFeatureGated)));
  EXPECT_EQ(gateway.read(encode_command({"HGET", "h", "f"}), ReadConsistency::kLinearizable).reply,
            Reply::error(errors::feature_gated("hget")));
  const auto sent = [&](std::string_view command) {
    return std::any_of(nodes_.payloads.begin(), nodes_.payloads.end(),
                       [&](const auto& payload) { return payload.contains(command); });
  };
  EXPECT_FALSE(sent("DELEX") || sent("HGET"));
  machine_.apply_payload(encode_feature_level(kFeatureLevel), EntryKind::kFeatureLevel);
  EXPECT_EQ(gateway.write(later).kind, Outcome::Kind::kOk);
  EXPECT_TRUE(sent("DELEX"));
}

// What it has applied is old.
TEST_F(GatewayTest, ANodeThatWasDownLearnsThatTheClusterWasUpgraded) {
  const Index then = machine_.state().applied();
  Gateway gateway = make_gateway([&] {
    if (time_.now() >= Instant{} + seconds(1) && machine_.state().applied() == then) {
      machine_.apply_payload(encode_feature_level(kFeatureLevel), EntryKind::kFeatureLevel);
    }
  });
  nodes_.then_reply(Reply::integer(7), Index{then.value + 1});
  Request later = one_command({"DELEX", "k"});
  EXPECT_EQ(gateway.write(later).reply, Reply::integer(7));
}

}  // namespace gateway_test
}  // namespace
}  // namespace synchrodb
