// Reads over two groups, with writes between their requests. "b" and "c" are in the meta group,
// "a" and "d" in the second.
#include <gtest/gtest.h>

#include <functional>
#include <utility>

#include "engine/router/client.h"
#include "tests/engine/support/one_fiber.h"
#include "tests/engine/support/two_groups.h"

namespace synchrodb::testing {
namespace {
namespace shards_reads_test {

class ReadsOverGroups : public TwoGroups, private Transport {
 protected:
  ReadsOverGroups() {
    open();
    switch_over();
    routes_.learn(second_.state().shards().map);
  }

  Reply read(const Argv& argv) { return client_.read(argv, ReadConsistency::kLinearizable).reply; }
  Reply fingerprint(const char* key) { return fingerprint_at(first_.state(), key); }
  static Reply fingerprint_at(const StateMachine& state, const char* key) {
    Request request = one_command(shard_command(shard_ops::Fingerprint{}));
    request.commands.push_back({"GET", key});
    bool due = false;
    return state.read_encoded(encode(request), {}, due).elements().at(0);
  }
  void run_for_all(const Argv& argv) {
    first_.run(step<shard_ops::PrepareAll>());
    first_.run(step<shard_ops::Finish>(encode(one_command(argv))));
  }

  int reads_ = 0;
  int writes_ = 0;
  std::function<void()> before_read_ = [] {};

 private:
  bool send(PeerMessage) override { return true; }
  void serve(PeerHandler*) override {}
  void call(NodeId, ClientRequest request, Instant, Done done) override {
    Machine& machine = request.group == kMetaGroup ? first_ : second_;
    ClientReply answer;
    answer.status = ClientReply::Status::kOk;
    if (request.kind == ClientRequest::Kind::kWrite) {
      ++writes_;
      answer.reply = machine.apply_payload(std::move(request.payload));
    } else {
      ++reads_;
      before_read_();
      bool due = false;
      answer.reply = machine.state().read_encoded(request.payload, {}, due);
    }
    done(std::move(answer));
  }
  ClientOptions options() {
    ClientOptions options;
    options.routes = &routes_;
    return options;
  }

  OneFiber time_;
  Counting random_;
  Routes routes_;

 protected:
  Client client_{time_, time_, *this, random_, options(), {NodeId{1}}};
};

Reply bulks(std::initializer_list<const char*> texts) {
  std::vector<Reply> all;
  for (const char* text : texts) all.push_back(text != nullptr ? Reply::bulk(text) : Reply::nil());
  return Reply::array(std::move(all));
}

TEST_F(ReadsOverGroups, TakeThreeReadsAndNoEntry) {
  first_.run({"SET", "b", "B"});
  second_.run({"SET", "a", "A"});
  EXPECT_EQ(read({"MGET", "a", "b", "c", "a", "d"}), bulks({"A", "B", nullptr, "A", nullptr}));
  EXPECT_EQ(reads_, 3);
  EXPECT_EQ(read({"EXISTS", "a", "b", "c", "a"}), Reply::integer(3));
  EXPECT_EQ(client_.transaction({{"STRLEN", "a"}, {"MGET", "b", "a"}, {"LLEN", "c"}}, {}).reply,
            Reply::array({Reply::integer(1), bulks({"B", "A"}), Reply::integer(0)}));
  EXPECT_EQ(client_.transaction({{"TOUCH", "a", "b"}}, {}).reply,
            Reply::array({Reply::integer(2)}));
  EXPECT_EQ(writes_, 0);
}

TEST_F(ReadsOverGroups, BeginAgainIfAKeyChangesMeanwhile) {
  before_read_ = [this] {
    if (reads_ != 2) return;
    first_.run({"SET", "b", "first"});
    second_.run({"SET", "a", "then"});
  };
  EXPECT_EQ(read({"MGET", "b", "a"}), bulks({"first", "then"}));
  EXPECT_EQ(writes_, 0);
}

TEST_F(ReadsOverGroups, EndATransactionThatWaitsForALockOnceAWatchedKeyChanges) {
  first_.run(step<shard_ops::Prepare>("b"));
  before_read_ = [this] {
    if (reads_ == 3) second_.run({"SET", "a", "changed"});
  };
  const Outcome outcome = client_.transaction({{"SET", "b", "1"}}, {{"a", 0}});
  EXPECT_EQ(outcome.kind, Outcome::Kind::kOk);
  EXPECT_EQ(outcome.reply, Reply::nil_array());
  EXPECT_EQ(reads_, 3);
}

// "a" exists only while "b" does.
TEST_F(ReadsOverGroups, NoticeAKeyThatHasComeAndGone) {
  before_read_ = [this] {
    if (reads_ == 2) {
      first_.run({"SET", "b", "1"});
      second_.run({"SET", "a", "1"});
    } else if (reads_ == 3) {
      second_.run({"DEL", "a"});
      first_.run({"DEL", "b"});
    }
  };
  EXPECT_EQ(read({"MGET", "b", "a"}), bulks({nullptr, nullptr}));
}

TEST_F(ReadsOverGroups, TakeLocksIfKeysKeepChanging) {
  before_read_ = [this] { first_.run({"INCR", "b"}); };
  EXPECT_EQ(read({"MGET", "b", "a"}), bulks({"6", nullptr}));
  EXPECT_GT(writes_, 0);
}

TEST_F(ReadsOverGroups, TakeLocksForWatchedKeysConditionsAndCommandsThatCombineKeys) {
  first_.run({"SADD", "b", "x"});
  second_.run({"SADD", "a", "x"});
  EXPECT_EQ(read({"SINTERCARD", "2", "a", "b"}), Reply::integer(1));
  EXPECT_TRUE(client_.transaction({{"EXISTS", "a", "b"}}, {{"b", 0}}).reply.is_nil());
  const Argv condition{"SYNCHRODB.REQUIRE", "b", "ABSENT"};
  EXPECT_TRUE(client_.transaction({condition, {"EXISTS", "a"}}, {}).reply.is_nil());
  EXPECT_EQ(reads_, 0);
}

// Time passes between the parts, so an early part's time left could be older than a late part's
// key.
TEST_F(ReadsOverGroups, TakeLocksForRepliesThatChangeWithTime) {
  for (const Argv& argv : std::vector<Argv>{{"TTL", "b"},
                                            {"PTTL", "b"},
                                            {"HTTL", "b", "FIELDS", "1", "f"},
                                            {"HPTTL", "b", "FIELDS", "1", "f"},
                                            {"XPENDING", "b", "g"},
                                            {"XINFO", "CONSUMERS", "b", "g"}}) {
    const int before = writes_;
    EXPECT_EQ(client_.transaction({argv, {"GET", "a"}}, {}).kind, Outcome::Kind::kOk);
    EXPECT_GT(writes_, before) << argv[0];
  }
}

TEST_F(ReadsOverGroups, DoNotPassALock) {
  const std::string write_set = decide({"MSET", "b", "new", "a", "new"}, Reply::ok());
  before_read_ = [&] {
    if (reads_ == 2) first_.run(step<shard_ops::Finish>(write_set));
  };
  EXPECT_EQ(read({"MGET", "b", "a"}), bulks({"new", "new"}));
}

TEST_F(ReadsOverGroups, AFingerprintOutlastsWritesToOtherKeys) {
  first_.run({"SET", "b", "1"});
  const Reply present = fingerprint("b");
  const Reply absent = fingerprint("c");
  first_.run({"SET", "{b}other", "1"});
  EXPECT_EQ(fingerprint("b"), present);
  EXPECT_EQ(fingerprint("c"), absent);
}

TEST_F(ReadsOverGroups, AFingerprintShowsDatabasesThatWereSwappedAndSwappedBack) {
  first_.run({"SET", "b", "1"});
  const Reply before = fingerprint("b");
  run_for_all({"SWAPDB", "0", "1"});
  ASSERT_EQ(ask(first_, {"GET", "b"}), Reply::nil());
  run_for_all({"SWAPDB", "0", "1"});
  EXPECT_NE(fingerprint("b"), before);
}

TEST_F(ReadsOverGroups, AFingerprintShowsAKeyThatOnlyAnotherReplicaSawComeAndGo) {
  const Reply before = fingerprint("b");
  first_.run({"SET", "b", "1"});
  first_.run({"DEL", "b"});
  EXPECT_NE(fingerprint_at(copy_of(first_), "b"), before);
}

TEST_F(ReadsOverGroups, AFingerprintShowsASlotThatHasBeenAway) {
  const Reply before = fingerprint_at(second_.state(), "a");
  const auto move = [this](Machine& from, Machine& to, Move next) {
    move_ = next;
    attempt_ = next.id + 1;
    from.run(step<shard_ops::Begin>());
    to.run(step<shard_ops::Open>(from.read({"FUNCTION", "DUMP"}).text()));
    from.run(step<shard_ops::Seal>());
    ASSERT_EQ(to.run(step<shard_ops::Activate>("")), Reply::ok());
  };
  move(second_, first_, {3, kUpperHalf, kSecond, kMetaGroup});
  move(first_, second_, {5, kUpperHalf, kMetaGroup, kSecond});
  EXPECT_NE(fingerprint_at(second_.state(), "a"), before);
}

}  // namespace shards_reads_test
}  // namespace
}  // namespace synchrodb::testing
