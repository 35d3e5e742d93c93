// How the client library goes on after each answer of a node, against nodes that answer by a list.
#include "engine/router/client.h"

#include <gtest/gtest.h>

#include "engine/placement/refusal.h"
#include "engine/requests/errors.h"
#include "tests/engine/support/scripted_nodes.h"

namespace synchrodb {
namespace {
namespace client_test {

using testing::Status;

class ClientTest : public testing::WithScriptedNodes {};

// Otherwise a watch would get the changes of group 3 and the later ones of group 2 in any order.
TEST_F(ClientTest, APositionIsPastEveryGroupThatSlotsHavePassedThrough) {
  const SlotMap at_first;
  SlotMap at_second;  // after a move to group 3, and on to group 2
  at_second.learn({{0, 99}, GroupId{2}, 2});
  const auto answer = [this](const SlotMap& map, std::uint64_t index) {
    const Refusal refusal{Refusal::Why::kElsewhere, Reply::bulk(Layout{3, map}.encode())};
    nodes_.then_reply(refusal.reply(), Index{index});
  };
  answer(at_first, 10);  // group 1 says that there are three
  answer(at_first, 30);  // group 3, just before both moves
  for (const std::uint64_t index : {21, 11, 31, 21, 11}) answer(at_second, index);
  const Outcome position = client_.position(ReadConsistency::kLinearizable);
  EXPECT_EQ(position.reply,
            Reply::array({Reply::integer(11), Reply::integer(21), Reply::integer(31)}));
}

TEST_F(ClientTest, APipelinesMessageDoesNotFollowItsKeysOutOfTheFirstGroup) {
  Routes routes;
  routes.sharded = true;
  routes.map.learn({{hash_slot("moved"), hash_slot("moved")}, GroupId{2}, 1});
  ClientOptions sharded = options();
  sharded.routes = &routes;
  Client client(time_, time_, nodes_, random_, sharded, {NodeId{1}});
  nodes_.then(Status::kOk);
  const auto asks_apart = [&](const char* key, bool transaction) {
    Request request;
    request.transaction = transaction;
    request.commands = {{"SET", key, "v"}, {"PUBLISH", "channel", "news"}};
    return client.execute(request).reply == error_reply(InternalError::kAskApart);
  };
  EXPECT_TRUE(asks_apart("moved", false));
  EXPECT_FALSE(asks_apart("moved", true));
  EXPECT_FALSE(asks_apart("stayed", false));
}

TEST_F(ClientTest, GoesWhereTheLeaderIsSaidToBeAndStaysThere) {
  nodes_.then(Status::kNotLeader, 3);
  nodes_.then(Status::kOk);
  EXPECT_EQ(read().kind, Outcome::Kind::kOk);
  EXPECT_EQ(nodes_.asked.back(), 3U);
  EXPECT_EQ(read().kind, Outcome::Kind::kOk);
  EXPECT_EQ(nodes_.asked.size(), 3U);
  EXPECT_EQ(nodes_.asked.back(), 3U);
}

TEST_F(ClientTest, AWriteOfUnknownOutcomeIsAskedForAgainUnderTheSameName) {
  nodes_.then(Status::kOk);  // opens the session
  nodes_.then_nothing();
  nodes_.then(Status::kUnknown);
  nodes_.then(Status::kOk);
  EXPECT_EQ(client_.write({"SET", "k", "v"}).kind, Outcome::Kind::kOk);
  ASSERT_EQ(nodes_.payloads.size(), 4U);
  EXPECT_EQ(nodes_.payloads[1], nodes_.payloads[2]);
  EXPECT_EQ(nodes_.payloads[2], nodes_.payloads[3]);
}

TEST_F(ClientTest, AWriteMayWaitForALockForHalfOfItsAttempt) {
  nodes_.then(Status::kOk);
  EXPECT_EQ(client_.write({"SET", "k", "v"}).kind, Outcome::Kind::kOk);
  EXPECT_EQ(nodes_.patiences.back(), options().retry.attempt_timeout / 2);
}

TEST_F(ClientTest, OverloadEndsPatienceOnlyWhileNothingWasExecutedForSure) {
  nodes_.then(Status::kOverloaded);
  const Outcome refused = read();
  EXPECT_EQ(refused.kind, Outcome::Kind::kFailed);
  EXPECT_TRUE(refused.overloaded);
  EXPECT_LT(time_.now(), Instant{} + seconds(1));

  nodes_.then(Status::kOk);  // opens the session
  nodes_.then_nothing();
  nodes_.then(Status::kOverloaded);
  const Instant begun = time_.now();
  EXPECT_EQ(client_.write({"SET", "k", "v"}).kind, Outcome::Kind::kUnknown);
  EXPECT_GE(time_.now() - begun, seconds(5));
}

TEST_F(ClientTest, WithoutMemoryThereIsNothingToWaitFor) {
  nodes_.then(Status::kRefused, 2, std::string(error_text(InternalError::kOutOfMemory)));
  const Outcome refused = read();
  EXPECT_EQ(refused.kind, Outcome::Kind::kFailed);
  EXPECT_EQ(refused.reply.kind(), Reply::Kind::kError);
  EXPECT_EQ(nodes_.asked.size(), 1U);
}

TEST_F(ClientTest, AWriteWhoseReplyBreaksOffIsRepeatedAndNeverCalledFailed) {
  Request write = one_command({"GETSET", "k", "v"});
  write.session = SessionId{1};
  write.sequence = 1;
  std::string bytes;
  encode(Reply::bulk("before"), bytes);
  nodes_.then_piece(bytes, 0, 3);
  nodes_.then(Status::kRefused);
  nodes_.then_piece("malformed", 0, 9);
  nodes_.then_piece(bytes, 0, bytes.size());
  nodes_.then_piece(bytes, 0, 3);
  nodes_.then_unavailable();
  EXPECT_EQ(client_.execute_for(write).reply, Reply::bulk("before"));
  EXPECT_EQ(nodes_.payloads.front(), nodes_.payloads.back());
  EXPECT_EQ(client_.execute_for(write).kind, Outcome::Kind::kUnknown);
}

// ---- waiting -----------------------------------------------------------------------------------

class WaitingClient : public ClientTest {
 protected:
  using Kind = ClientRequest::Kind;

  WaitingClient() {
    nodes_.then_reply(Reply::integer(4), Index{4});  // its session
    request_.commands.push_back({"BLPOP", "q", "1"});
  }

  void then_nothing_yet() { nodes_.then_reply(error_reply(InternalError::kNothingYet), Index{5}); }
  // Of the requests since the session, in their order.
  std::vector<Waiting> tries() const {
    std::vector<Waiting> found;
    for (std::size_t i = 1; i < nodes_.payloads.size(); ++i) {
      if (nodes_.kinds[i] == Kind::kRead) continue;
      found.push_back(decode(nodes_.payloads[i]).value().waiting);
    }
    return found;
  }

  Request request_;
  const Reply taken_ = Reply::array({Reply::bulk("q"), Reply::bulk("a")});
};

TEST_F(WaitingClient, AsksUntilThereIsSomething) {
  then_nothing_yet();
  then_nothing_yet();
  nodes_.then_reply(taken_, Index{6});
  EXPECT_EQ(client_.wait(request_, {seconds(9)}).reply, taken_);
  EXPECT_EQ(tries(), (std::vector{Waiting::kFirst, Waiting::kAgain, Waiting::kAgain}));
  EXPECT_EQ(decode(nodes_.payloads[1]).value().sequence,
            decode(nodes_.payloads[3]).value().sequence);
}

// Nobody can have the request any more, so the log need not know; but whether there is nothing only
// a leader can tell.
TEST_F(WaitingClient, EndsWithALookAtTheKeys) {
  then_nothing_yet();
  nodes_.then_reply(Reply::array({Reply::integer(0)}), Index{6});
  EXPECT_EQ(client_.wait(request_, {seconds(1)}).reply, Reply::nil_array());
  EXPECT_EQ(tries(), std::vector{Waiting::kFirst});
}

TEST_F(WaitingClient, TriesOnceMoreWhereThereIsSomethingAtTheEnd) {
  then_nothing_yet();
  nodes_.then_reply(Reply::array({Reply::integer(9)}), Index{6});
  nodes_.then_reply(taken_, Index{7});
  EXPECT_EQ(client_.wait(request_, {seconds(1)}).reply, taken_);
  EXPECT_EQ(tries(), (std::vector{Waiting::kFirst, Waiting::kLast}));
}

// The leader that did not answer may have taken something by now.
TEST_F(WaitingClient, EndsInTheLogWhereAnAnswerWasLost) {
  nodes_.then_nothing();
  then_nothing_yet();
  nodes_.then_reply(Reply::nil_array(), Index{7});
  EXPECT_EQ(client_.wait(request_, {seconds(1)}).reply, Reply::nil_array());
  EXPECT_EQ(tries().back(), Waiting::kLast);
  EXPECT_EQ(nodes_.kinds.back(), Kind::kWrite);
}

// Nobody knows what became of the first try.
TEST_F(WaitingClient, DoesNotSayThatNothingWasTakenWhereItMayHaveBeen) {
  nodes_.then_nothing();
  for (int i = 0; i < 1000; ++i) nodes_.then(Status::kNotLeader);
  EXPECT_EQ(client_.wait(request_, {seconds(1)}).kind, Outcome::Kind::kUnknown);
}

TEST_F(WaitingClient, GivesBackWhatItMayHaveTakenWhenNobodyWaitsAnyMore) {
  nodes_.then_silence();
  nodes_.then_reply(Reply::nil_array(), Index{7});
  const Instant leaves = time_.now() + milliseconds(300);
  const WaitOptions patience{{}, [&] { return time_.now() < leaves; }, milliseconds(300)};
  EXPECT_EQ(client_.wait(request_, patience).reply, Reply::nil_array());
  EXPECT_EQ(tries().back(), Waiting::kOver);
}

// The answer crosses with the client's farewell.
TEST_F(WaitingClient, GivesBackWhatComesWhenNobodyWaitsAnyMore) {
  then_nothing_yet();
  nodes_.then_reply(taken_, Index{6});
  nodes_.then_reply(Reply::nil_array(), Index{7});
  WaitOptions patience;
  patience.goes_on = [&] { return nodes_.payloads.size() < 3; };
  EXPECT_EQ(client_.wait(request_, patience).reply, Reply::nil_array());
  EXPECT_EQ(tries(), (std::vector{Waiting::kFirst, Waiting::kAgain, Waiting::kOver}));
}

// As when a leader hands over and shuts down.
TEST_F(WaitingClient, DoesNotWaitAtTheNextLeaderForAClientThatLeftWithTheRedirect) {
  nodes_.then(Status::kNotLeader, 7);
  then_nothing_yet();
  WaitOptions patience;
  patience.goes_on = [&] { return nodes_.payloads.size() < 2; };
  const Outcome outcome = client_.wait(request_, patience);
  EXPECT_EQ(outcome.kind, Outcome::Kind::kOk);
  EXPECT_EQ(outcome.reply, Reply::nil_array());
  EXPECT_EQ(tries(), std::vector{Waiting::kFirst});
}

TEST_F(WaitingClient, LooksForElementsInItsOwnDatabase) {
  request_.database = 3;
  then_nothing_yet();
  nodes_.then_reply(Reply::array({Reply::integer(0)}), Index{6});
  EXPECT_EQ(client_.wait(request_, {seconds(1)}).reply, Reply::nil_array());
  EXPECT_EQ(decode(nodes_.payloads.back()).value().database, 3);
}

TEST_F(WaitingClient, GivesUpOnALockThatOutlastsItsOwnTimeoutAndTheCalls) {
  nodes_.then_reply(Refusal{}.reply(), Index{5});
  nodes_.latency = milliseconds(400);
  const Instant began = time_.now();
  const WaitOptions patience{seconds(1), [&] { return time_.now() < began + seconds(60); }};
  EXPECT_EQ(client_.wait(request_, patience).kind, Outcome::Kind::kFailed);
  EXPECT_LT(time_.now() - began, seconds(2) + options().retry.call_timeout);
}

TEST_F(WaitingClient, OutlastsATimeWithoutALeaderOnceItWaits) {
  then_nothing_yet();
  for (int i = 0; i < 300; ++i) nodes_.then(Status::kNotLeader);
  nodes_.then_reply(taken_, Index{9});
  EXPECT_EQ(client_.wait(request_, {}).reply, taken_);
}

TEST_F(WaitingClient, OutlastsAHandOverLaterThanTheCallTimeout) {
  nodes_.latency = options().retry.call_timeout + seconds(1);
  nodes_.then(Status::kNotLeader, 2);
  nodes_.then_reply(taken_, Index{9});
  EXPECT_EQ(client_.wait(request_, {}).reply, taken_);
}

TEST_F(WaitingClient, TimesOutWithoutAnErrorAfterAHandOverInItsLastMoment) {
  nodes_.latency = seconds(6);
  nodes_.then(Status::kNotLeader, 2);
  nodes_.then_reply(Reply::array({Reply::integer(0)}), Index{6});
  const Outcome outcome = client_.wait(request_, {seconds(6)});
  EXPECT_EQ(outcome.kind, Outcome::Kind::kOk);
  EXPECT_EQ(outcome.reply, Reply::nil_array());
}

TEST_F(WaitingClient, OutlastsASlowMoveOnceItWaits) {
  then_nothing_yet();
  for (int i = 0; i < 300; ++i) nodes_.then_reply(Refusal{}.reply(), Index{5});
  nodes_.then_reply(taken_, Index{9});
  EXPECT_EQ(client_.wait(request_, {}).reply, taken_);
  EXPECT_GT(time_.now() - Instant{}, options().retry.call_timeout * 2);
}

TEST_F(WaitingClient, FailsIfNoLeaderHasEverHeldIt) {
  nodes_.then(Status::kNotLeader);
  EXPECT_EQ(client_.wait(request_, {}).kind, Outcome::Kind::kFailed);
}

}  // namespace client_test
}  // namespace
}  // namespace synchrodb
