// A session that two nodes work on: one moves it while the other writes in it or closes it. "b" is
// in the meta group, "a" in the second.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "engine/router/client.h"
#include "tests/engine/support/one_fiber.h"
#include "tests/engine/support/two_groups.h"

namespace synchrodb::testing {
namespace {
namespace shards_sessions_test {

class MovingSessions : public TwoGroups, private Transport {
 protected:
  MovingSessions() {
    open();
    switch_over();
  }

  void open_and_move_session() {
    session_ = first_.open_session();
    ASSERT_EQ(write("a"), Reply::ok());
    ASSERT_EQ(second_.state().session_count(), 1U);
    closes_ = 0;
  }
  // Both nodes know the slots' owners, from an earlier session whose place stays in the second
  // group.
  void open_session_that_has_not_moved() {
    open_and_move_session();
    ASSERT_EQ(write_elsewhere("a", 2), Reply::ok());
    session_ = first_.open_session();
    sequence_ = 0;
    closes_ = 0;
  }
  Reply write(const char* key) { return write_at(writer_, key, ++sequence_); }
  Reply write_elsewhere(const char* key, std::uint64_t sequence) {
    return write_at(closer_, key, sequence);
  }
  Reply commit_over_groups(bool elsewhere) {
    return run_at(elsewhere ? closer_ : writer_, {"MSET", "a", "v", "b", "v"}, 1);
  }
  Instant now() { return time_.now(); }
  Outcome::Kind close_session() {
    Request request;
    request.kind = RequestKind::kCloseSession;
    request.session = session_;
    return closer_.execute_for(request).kind;
  }
  void expect_closed(const char* key) {
    EXPECT_EQ(first_.state().session_count(), 0U);
    EXPECT_EQ(second_.state().session_count(), 0U);
    EXPECT_TRUE(write(key).has_error_code("SESSIONEXPIRED"));
  }

  int closes_ = 0;
  int lost_close_ = 0;              // it is applied, and its reply never comes
  bool home_shares_reply_ = false;  // the next request to the first place gets the last one's reply
  GroupId unreachable_;
  std::function<void()> before_close_ = [] {};
  std::function<void()> instead_of_home_reply_;  // once; the request is applied

 private:
  Reply write_at(Client& node, const char* key, std::uint64_t sequence) {
    return run_at(node, {"SET", key, "v"}, sequence);
  }
  Reply run_at(Client& node, std::vector<std::string> command, std::uint64_t sequence) {
    Request request = one_command(std::move(command));
    request.session = session_;
    request.sequence = sequence;
    return node.execute_for(request).reply;
  }

  bool send(PeerMessage) override { return true; }
  void serve(PeerHandler*) override {}
  void call(NodeId, ClientRequest request, Instant, Done done) override {
    if (request.group == unreachable_) return done(Error{ErrorCode::kUnavailable, "no link"});
    const bool closes = decode(request.payload).value().kind == RequestKind::kCloseSession;
    const bool lost = closes && ++closes_ == lost_close_;
    if (closes) before_close_();
    Machine& machine = request.group == kMetaGroup ? first_ : second_;
    ClientReply answer;
    answer.status = ClientReply::Status::kOk;
    const bool to_home = !closes && request.group == kMetaGroup &&
                         decode(request.payload).value().session == session_;
    const bool shares = to_home && std::exchange(home_shares_reply_, false);
    answer.reply = shares ? home_reply_ : machine.apply_payload(std::move(request.payload));
    if (to_home) home_reply_ = answer.reply;
    if (to_home && instead_of_home_reply_) {
      std::exchange(instead_of_home_reply_, nullptr)();
      return done(Error{ErrorCode::kTimeout, "no answer"});
    }
    if (lost) return done(Error{ErrorCode::kTimeout, "no answer"});
    done(std::move(answer));
  }

  OneFiber time_;
  Counting random_;
  Client writer_{time_, time_, *this, random_, ClientOptions{}, {NodeId{1}}};
  Client closer_{time_, time_, *this, random_, ClientOptions{}, {NodeId{1}}};
  SessionId session_;
  Reply home_reply_;
  std::uint64_t sequence_ = 0;
};

TEST_F(MovingSessions, ReachesTheLastPlaceWhicheverReplyIsLost) {
  for (const int lost : {1, 2, 3}) {
    SCOPED_TRACE(lost);
    open_and_move_session();
    lost_close_ = lost;
    EXPECT_EQ(close_session(), Outcome::Kind::kOk);
    lost_close_ = 0;
    expect_closed("a");
  }
}

TEST_F(MovingSessions, SucceedsOnlyOnceTheLastPlaceHasAnswered) {
  open_and_move_session();
  unreachable_ = kSecond;
  EXPECT_EQ(close_session(), Outcome::Kind::kFailed);
  EXPECT_EQ(close_session(), Outcome::Kind::kFailed);
  unreachable_ = {};
  EXPECT_EQ(close_session(), Outcome::Kind::kOk);
  expect_closed("a");
}

// The writer closes the place that it leaves: to find a place gone proves nothing yet.
TEST_F(MovingSessions, FollowsASessionThatMovesMeanwhile) {
  open_and_move_session();
  before_close_ = [this] {
    if (closes_ != 2) return;
    EXPECT_EQ(write("b"), Reply::ok());
  };
  EXPECT_EQ(close_session(), Outcome::Kind::kOk);
  expect_closed("b");
}

// As when another node's request of the same name is in the leader's log.
TEST_F(MovingSessions, FindsTheLastPlaceIfTheFirstHasMissedItsAddress) {
  open_and_move_session();
  home_shares_reply_ = true;
  ASSERT_EQ(write("b"), Reply::ok());
  ASSERT_FALSE(home_shares_reply_);
  EXPECT_EQ(close_session(), Outcome::Kind::kOk);
  expect_closed("b");
}

// The node that moved the session asks again, and hears only that its request is stale.
TEST_F(MovingSessions, KeepsAPlaceThatLaterWritesUse) {
  open_session_that_has_not_moved();
  instead_of_home_reply_ = [this] { EXPECT_EQ(write_elsewhere("a", 2), Reply::ok()); };
  EXPECT_TRUE(write("a").is_error());
  EXPECT_EQ(write_elsewhere("a", 3), Reply::ok());
}

TEST_F(MovingSessions, ALateWriteLeavesNoPlaceBehind) {
  open_session_that_has_not_moved();
  ASSERT_EQ(write_elsewhere("b", 2), Reply::ok());
  EXPECT_TRUE(write("a").is_error());
  EXPECT_EQ(second_.state().session_count(), 1U) << "the earlier session's";
  EXPECT_EQ(closes_, 1);
}

TEST_F(MovingSessions, ANodeTakesOverACommitOnlyAfterItsOwnersBackoff) {
  open_session_that_has_not_moved();
  Duration waited;
  instead_of_home_reply_ = [&] {
    const Instant began = now();
    EXPECT_EQ(commit_over_groups(/*elsewhere=*/true), Reply::ok());
    waited = now() - began;
  };
  EXPECT_EQ(commit_over_groups(/*elsewhere=*/false), Reply::ok());
  EXPECT_GE(waited, ClientOptions{}.retry.backoff_max);
  EXPECT_LE(waited, ClientOptions{}.retry.backoff_max * 2);
}

TEST_F(MovingSessions, IsNotCalledFailedOnceTheLastPlaceIsGone) {
  open_and_move_session();
  before_close_ = [this] {
    if (closes_ == 2) unreachable_ = kMetaGroup;
  };
  EXPECT_EQ(close_session(), Outcome::Kind::kUnknown);
  EXPECT_EQ(second_.state().session_count(), 0U);
}

}  // namespace shards_sessions_test
}  // namespace
}  // namespace synchrodb::testing
