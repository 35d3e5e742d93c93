// Who gets what of those that wait, on a leader whose log commits when the test says so.
#include "engine/replica/clients/blocked_clients.h"

#include <gtest/gtest.h>

#include <deque>
#include <map>

#include "engine/requests/errors.h"
#include "tests/engine/support/kv_support.h"
#include "tests/engine/support/puppet_protocol.h"

namespace synchrodb {
namespace {
namespace replica_waits_test {

using testing::Argv;
using testing::line_of;

// A leader without followers.
class Alone final : public testing::PuppetProtocol {
 public:
  ProposeResult propose(const Now&, std::string payload) override {
    if (role != Role::kLeader) return NotLeader{NodeId{2}};
    if (full) return Refused{Refused::Why::kTooMuchUncommitted};
    log.push_back(std::move(payload));
    return Proposed{Term{1}, Index{++last}};
  }
  ProtocolStatus status() const override {
    ProtocolStatus status;
    status.role = role;
    status.term = term;
    status.leader = role == Role::kLeader ? NodeId{1} : NodeId{2};
    return status;
  }

  Role role = Role::kLeader;
  Term term{1};
  bool full = false;
  std::uint64_t last = 0;
  std::deque<std::string> log;  // not applied yet
};

class WaitsTest : public ::testing::Test {
 protected:
  WaitsTest() {
    machine_.upgrade();
    for (int i = 0; i < 9; ++i) sessions_.push_back(machine_.open_session());
    protocol_.last = machine_.state().applied().value;
  }

  // Client `who` waits, and has done so for so long.
  void wait(std::size_t who, Argv argv, Duration waited = {}, Duration patience = seconds(60)) {
    Request request;
    request.session = sessions_.at(who);
    request.sequence = 1;
    request.waiting = Waiting::kFirst;
    request.commands.push_back(std::move(argv));
    ClientRequest asked;
    asked.kind = ClientRequest::Kind::kWait;
    asked.payload = encode(request);
    asked.waited = waited;
    asked.patience = patience;
    blocked_.add(now_, std::move(asked), std::make_unique<Answer>(*this, who), seen_);
    turn();
  }
  void write(const Argv& argv) {
    const std::string payload = encode_command(argv);
    std::vector<BlockedClients::Awaited> awaited = blocked_.awaited_from(payload);
    protocol_.propose(now_, payload);
    blocked_.follow(now_, std::move(awaited));
  }
  void turn() { blocked_.serve(now_, true); }
  // All that is in the log by now.
  void commit() {
    for (std::size_t count = protocol_.log.size(); count > 0; --count) {
      const std::string payload = protocol_.log.front();
      protocol_.log.pop_front();
      machine_.state().listen(blocked_.listener());
      ClientReply reply;
      reply.reply = machine_.apply_payload(payload);
      reply.status = ClientReply::Status::kOk;
      std::vector<std::unique_ptr<Responder>> overwritten;
      const auto responder = writes_.resolve(Term{1}, machine_.state().applied(), overwritten);
      if (responder != nullptr) responder->reply(std::move(reply));
    }
    turn();
  }
  void commit_all() {
    while (!protocol_.log.empty()) commit();
  }

  void expect_idle() {
    EXPECT_TRUE(blocked_.none());
    EXPECT_FALSE(blocked_.has_work());
    EXPECT_EQ(blocked_.deadline(), kNever);
  }

  class Answer final : public Responder {
   public:
    Answer(WaitsTest& test, std::size_t who) : test_(test), who_(who) {}
    void reply(ClientReply&& reply) override {
      using Status = ClientReply::Status;
      test_.answers_[who_] = reply.status == Status::kOk          ? line_of(reply.reply)
                             : reply.status == Status::kNotLeader ? "not leader"
                             : reply.status == Status::kUnknown   ? "unknown"
                                                                  : reply.why;
    }
    bool wanted() const override { return !test_.gone_[who_]; }

   private:
    WaitsTest& test_;
    std::size_t who_;
  };

  Now now_{Instant{seconds(1000).ns}, {}};
  Index seen_;  // by the clients that come
  Alone protocol_;
  testing::Machine machine_;
  PendingWrites writes_;
  WaitLimits limits_{.waits = 5, .bytes = 1 << 20};
  LockQueue locks_;
  BlockedClients blocked_{protocol_, machine_.state(), writes_, locks_, limits_};
  std::vector<SessionId> sessions_;
  std::map<std::size_t, std::string> answers_;
  std::map<std::size_t, bool> gone_;
};

TEST_F(WaitsTest, AWaitIsNotJudgedByAStateOlderThanItsClientHasSeen) {
  write({"SET", "q", "a string"});
  seen_ = Index{protocol_.last};
  wait(0, {"BLPOP", "q", "0"}, {}, Duration{});
  EXPECT_TRUE(answers_.empty());
  commit_all();
  EXPECT_NE(answers_[0].find("WRONGTYPE"), std::string::npos);
}

TEST_F(WaitsTest, WaitingWritesNothing) {
  wait(0, {"BLPOP", "q", "0"});
  for (int i = 0; i < 100; ++i) {
    now_.mono = now_.mono + milliseconds(100);
    turn();
  }
  EXPECT_TRUE(protocol_.log.empty());
  EXPECT_FALSE(blocked_.has_work());
  EXPECT_TRUE(answers_.empty());
}

TEST_F(WaitsTest, WhoHasWaitedLongestGoesFirstAndOneWriteServesAllThatItCan) {
  wait(0, {"BLPOP", "q", "0"}, seconds(1));
  wait(1, {"BLPOP", "q", "0"}, seconds(3));
  wait(2, {"BLPOP", "q", "0"}, seconds(2));
  write({"RPUSH", "q", "a", "b"});
  // They have their elements with the same commit.
  EXPECT_EQ(protocol_.log.size(), 3U);
  commit();
  EXPECT_EQ(answers_,
            (std::map<std::size_t, std::string>{{1, R"(["q", "a"])"}, {2, R"(["q", "b"])"}}));
  write({"RPUSH", "q", "c"});
  commit();
  EXPECT_EQ(answers_[0], R"(["q", "c"])");
  expect_idle();
}

// What the arguments of a write do not tell.
TEST_F(WaitsTest, FindsWhatCameByRenameOrScriptOrTransaction) {
  wait(0, {"BLPOP", "q", "0"});
  wait(1, {"BZPOPMIN", "z", "0"});
  write({"RPUSH", "other", "a"});
  write({"RENAME", "other", "q"});
  write({"ZADD", "zother", "1", "m"});
  write({"COPY", "zother", "z"});
  commit_all();
  EXPECT_EQ(answers_[0], R"(["q", "a"])");
  EXPECT_EQ(answers_[1].substr(0, 10), R"(["z", "m",)");
}

TEST_F(WaitsTest, NobodyIsOvertakenByOneWhoCameLater) {
  wait(0, {"BLPOP", "q", "0"}, seconds(2));
  wait(1, {"BLPOP", "q", "0"}, seconds(1));
  write({"RPUSH", "q", "a"});  // client 0 follows,
  write({"SET", "x", "1"});
  protocol_.log[0] = encode_command({"SET", "y", "1"});  // but finds nothing
  write({"RPUSH", "q", "b"});
  commit_all();
  EXPECT_EQ(answers_, (std::map<std::size_t, std::string>{{0, R"(["q", "b"])"}}));
}

TEST_F(WaitsTest, ChainsOfMovesEndWithWhoWaitsAtTheirEnd) {
  wait(0, {"BLMOVE", "a", "b", "LEFT", "LEFT", "0"});
  wait(1, {"BLMOVE", "b", "a", "LEFT", "LEFT", "0"});
  wait(2, {"BRPOP", "a", "0"});
  write({"LPUSH", "a", "x"});
  commit_all();
  EXPECT_EQ(answers_[0], R"("x")");
  EXPECT_EQ(answers_[1], R"("x")");
  EXPECT_EQ(answers_[2], R"(["a", "x"])");
}

TEST_F(WaitsTest, PatienceEndsWithoutAnEntry) {
  wait(0, {"BLPOP", "q", "0"}, {}, seconds(2));
  EXPECT_EQ(blocked_.deadline(), now_.mono + seconds(2));
  now_.mono = now_.mono + seconds(2);
  turn();
  EXPECT_EQ(answers_[0], "-\"" + std::string(error_text(InternalError::kNothingYet)) + "\"");
  EXPECT_TRUE(protocol_.log.empty());
  EXPECT_TRUE(blocked_.none());
}

// The element goes to the next.
TEST_F(WaitsTest, NothingIsTakenForWhoIsGone) {
  wait(0, {"BLPOP", "q", "0"}, seconds(2));
  wait(1, {"BLPOP", "q", "0"}, seconds(1));
  gone_[0] = true;
  write({"RPUSH", "q", "a"});
  commit_all();
  EXPECT_EQ(answers_[1], R"(["q", "a"])");
}

TEST_F(WaitsTest, ADeposedLeaderSendsThemOnButForThoseWhoAreInTheLog) {
  wait(0, {"BLPOP", "q", "0"}, seconds(2));
  wait(1, {"BLPOP", "q", "0"}, seconds(1));
  write({"RPUSH", "q", "a"});
  protocol_.role = Role::kFollower;
  turn();
  EXPECT_EQ(answers_, (std::map<std::size_t, std::string>{{1, "not leader"}}));
  commit();  // by the next leader
  EXPECT_EQ(answers_[0], R"(["q", "a"])");
}

TEST_F(WaitsTest, ANewLeaderLetsThoseWhoWaitedComeBackBeforeItServes) {
  protocol_.term = Term{2};
  wait(1, {"BLPOP", "q", "0"}, seconds(1));
  write({"RPUSH", "q", "a"});
  commit_all();
  EXPECT_FALSE(blocked_.has_work());
  now_.mono = now_.mono + milliseconds(100);
  wait(0, {"BLPOP", "q", "0"}, seconds(2));
  EXPECT_TRUE(protocol_.log.empty());
  now_.mono = blocked_.deadline();
  turn();
  commit_all();
  EXPECT_EQ(answers_, (std::map<std::size_t, std::string>{{0, R"(["q", "a"])"}}));
}

class GroupWaitsTest : public WaitsTest {
 protected:
  GroupWaitsTest() {
    machine_.run({"XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"});
    machine_.run({"XGROUP", "CREATE", "s", "h", "$"});
    protocol_.last = machine_.state().applied().value;
  }

  void read(std::size_t who, const char* group, Duration waited = {}) {
    wait(who, {"XREADGROUP", "GROUP", group, "c", "COUNT", "1", "BLOCK", "0", "STREAMS", "s", ">"},
         waited);
  }
  bool got(std::size_t who, std::string_view text) const {
    return answers_.contains(who) && answers_.at(who).contains(text);
  }
};

TEST_F(GroupWaitsTest, AnEntryGoesToTheLongestWaitingConsumerOfEachGroup) {
  read(0, "g", seconds(1));
  read(1, "g", seconds(2));
  read(2, "h");
  EXPECT_TRUE(protocol_.log.empty());
  write({"XADD", "s", "1-1", "f", "v"});
  commit();
  EXPECT_TRUE(got(1, "1-1") && got(2, "1-1"));
  EXPECT_EQ(answers_.size(), 2U);
  EXPECT_TRUE(protocol_.log.empty());
  write({"EVAL", "redis.call('XADD', 's', '2-1', 'f', 'v')", "0"});
  commit_all();
  EXPECT_TRUE(got(0, "2-1"));
  expect_idle();
}

TEST_F(GroupWaitsTest, ConsumersLearnThatTheirGroupOrStreamIsGone) {
  read(0, "g");
  read(1, "g");
  read(2, "h");
  write({"XGROUP", "DESTROY", "s", "g"});
  commit_all();
  EXPECT_TRUE(got(0, "NOGROUP") && got(1, "NOGROUP"));
  EXPECT_FALSE(answers_.contains(2));
  write({"FLUSHALL"});
  commit_all();
  EXPECT_TRUE(got(2, "NOGROUP"));
  expect_idle();
}

// An answer was lost with the leader that gave it.
TEST_F(WaitsTest, WhoWasServedBeforeHasTheSameAnswer) {
  machine_.run({"RPUSH", "q", "a", "b"});
  protocol_.last = machine_.state().applied().value;
  wait(0, {"BLPOP", "q", "0"});
  commit();
  ASSERT_EQ(answers_[0], R"(["q", "a"])");
  answers_.clear();
  wait(0, {"BLPOP", "q", "0"});
  EXPECT_EQ(answers_[0], R"(["q", "a"])");
  EXPECT_TRUE(protocol_.log.empty());
}

TEST_F(WaitsTest, AFullLogIsTriedAgain) {
  wait(0, {"BLPOP", "q", "0"});
  machine_.state().listen(blocked_.listener());
  machine_.run({"RPUSH", "q", "a"});
  protocol_.last = machine_.state().applied().value;
  protocol_.full = true;
  turn();
  EXPECT_FALSE(blocked_.has_work());
  EXPECT_LE(blocked_.deadline(), now_.mono + milliseconds(10));
  protocol_.full = false;
  turn();
  commit();
  EXPECT_EQ(answers_[0], R"(["q", "a"])");
}

TEST_F(WaitsTest, AFullLogIsNobodysConcernOnceNobodyWaits) {
  wait(0, {"BLPOP", "q", "0"});
  protocol_.full = true;
  blocked_.follow(now_, {{"q", Type::kList, 1}});
  EXPECT_NE(blocked_.deadline(), kNever);
  Request over;
  over.session = sessions_[0];
  over.sequence = 1;
  over.waiting = Waiting::kOver;
  over.commands.push_back({"BLPOP", "q", "0"});
  blocked_.awaited_from(encode(over));
  EXPECT_EQ(answers_[0], "unknown");
  turn();
  expect_idle();
}

// "q" has two elements, and its slot is locked as of the end of the log.
class LockedWaitsTest : public WaitsTest {
 protected:
  LockedWaitsTest() {
    write({"RPUSH", "q", "a", "b"});
    commit();
    note(SlotUse::Kind::kLock);
  }
  void note(SlotUse::Kind step) {
    locks_.on_proposed(now_.mono, {step, {hash_slot("q")}}, Index{protocol_.last});
  }
};

TEST_F(LockedWaitsTest, ALineStandsStillAndFollowsTheUnlock) {
  for (const std::size_t who : {2U, 0U, 1U}) wait(who, {"BLPOP", "q", "0"});
  EXPECT_TRUE(protocol_.log.empty());
  EXPECT_FALSE(blocked_.has_work());
  note(SlotUse::Kind::kUnlock);
  blocked_.follow_unlocks(now_);
  note(SlotUse::Kind::kLock);
  commit();
  EXPECT_EQ(answers_.size(), 2U);
  EXPECT_EQ(answers_[2], line_of(Reply::array({Reply::bulk("q"), Reply::bulk("a")})));
  EXPECT_EQ(answers_[0], line_of(Reply::array({Reply::bulk("q"), Reply::bulk("b")})));
}

TEST_F(LockedWaitsTest, ALockOnTheWholeGroupHoldsUpEveryLine) {
  note(SlotUse::Kind::kUnlock);
  locks_.on_proposed(now_.mono, {SlotUse::Kind::kLock, {}}, Index{protocol_.last});
  wait(0, {"BLPOP", "q", "0"});
  EXPECT_TRUE(protocol_.log.empty());
  note(SlotUse::Kind::kUnlock);
  blocked_.follow_unlocks(now_);
  commit();
  EXPECT_EQ(answers_[0], line_of(Reply::array({Reply::bulk("q"), Reply::bulk("a")})));
}

TEST_F(LockedWaitsTest, ALockThatWasNeverGrantedHoldsUpNobody) {
  wait(0, {"BLPOP", "q", "0"});
  locks_.on_applied(Index{protocol_.last}, {});
  EXPECT_TRUE(blocked_.has_work());
  blocked_.follow_unlocks(now_);
  commit();
  EXPECT_EQ(answers_.size(), 1U);
  expect_idle();
}

TEST_F(LockedWaitsTest, WhoFindsNothingBehindTheUnlockKeepsItsPlace) {
  for (const std::size_t who : {1U, 0U}) wait(who, {"BLPOP", "q", "0"});
  write({"DEL", "q"});
  note(SlotUse::Kind::kUnlock);
  blocked_.follow_unlocks(now_);
  commit_all();
  EXPECT_TRUE(answers_.empty());
  write({"RPUSH", "q", "c"});
  commit_all();
  EXPECT_EQ(answers_.size(), 1U);
  EXPECT_TRUE(answers_.contains(1));
}

TEST_F(LockedWaitsTest, OtherSlotsAreServedMeanwhile) {
  wait(0, {"BLPOP", "other", "0"});
  write({"RPUSH", "other", "a"});
  commit();
  EXPECT_EQ(answers_.size(), 1U);
}

TEST_F(WaitsTest, ThereIsALimit) {
  for (std::size_t i = 0; i < 7; ++i) wait(i, {"BLPOP", "q", "0"});
  EXPECT_EQ(blocked_.size(), 5U);
  EXPECT_EQ(answers_[5], "too many clients wait for elements");
  EXPECT_EQ(answers_.size(), 2U);
}

TEST_F(WaitsTest, OneThatHasJustComeLearnsOfAnotherType) {
  machine_.run({"SET", "q", "text"});
  protocol_.last = machine_.state().applied().value;
  wait(0, {"BLPOP", "q", "0"});
  commit();
  EXPECT_EQ(answers_[0].substr(0, 11), "-\"WRONGTYPE");
}

}  // namespace replica_waits_test
}  // namespace
}  // namespace synchrodb
