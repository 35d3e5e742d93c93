#include "engine/replica/admission/large_writes.h"

#include <gtest/gtest.h>

#include "engine/requests/request_parts.h"
#include "tests/engine/support/puppet_protocol.h"

namespace synchrodb {
namespace {
namespace replica_large_writes_test {

// A leader whose log takes everything, while there is room.
class Log final : public testing::PuppetProtocol {
 public:
  Log() {
    said.role = Role::kLeader;
    said.term = Term{1};
  }

  ProposeResult propose(const Now&, std::string payload) override {
    if (said.role != Role::kLeader) return NotLeader{};
    entries.push_back(std::move(payload));
    said.last = Index{entries.size()};
    return Proposed{said.term, said.last};
  }
  bool has_room(std::size_t) const override { return room; }

  std::vector<std::string> entries;
  bool room = true;
};

class Recorder final : public Responder {
 public:
  explicit Recorder(std::vector<ClientReply>& replies) : replies_(replies) {}
  void reply(ClientReply&& reply) override { replies_.push_back(std::move(reply)); }

 private:
  std::vector<ClientReply>& replies_;
};

class LargeWritesTest : public ::testing::Test {
 protected:
  void add(std::string payload, std::optional<RequestName> name = std::nullopt) {
    large.add(now, std::move(payload), std::make_unique<Recorder>(replies), name);
  }
  void commit_all() { log.said.commit = log.said.last; }
  void pass(Duration time) { now.mono = now.mono + time; }

  Log log;
  PendingWrites writes;
  LargeWrites large{log, writes, 10};
  std::vector<ClientReply> replies;
  Now now;
};

TEST_F(LargeWritesTest, EnterTheLogInPartsAFewAtATime) {
  EXPECT_FALSE(large.is_large(10));
  EXPECT_TRUE(large.is_large(11));
  const std::string payload = "0123456789abcdefghijABCDEFGHIJ0123456789abcdefghij!";
  add(payload);
  large.propose(now);
  large.propose(now);
  EXPECT_EQ(log.entries.size(), 4U) << "the others wait until these are committed";
  EXPECT_EQ(writes.size(), 0U);
  log.said.commit = Index{1};
  large.propose(now);
  EXPECT_EQ(log.entries.size(), 5U);
  commit_all();
  large.propose(now);
  EXPECT_EQ(large.size(), 0U);
  EXPECT_EQ(writes.size(), 1U) << "whoever asked waits for the last part";

  RequestParts parts;
  std::optional<std::string> whole;
  for (const std::string& entry : log.entries) {
    ASSERT_FALSE(whole);
    whole = parts.add(read_part(entry).value());
  }
  EXPECT_EQ(whole, payload);
  EXPECT_TRUE(replies.empty());
}

TEST_F(LargeWritesTest, FollowOneAnother) {
  add(std::string(11, 'a'));
  add(std::string(11, 'b'));
  large.propose(now);
  ASSERT_EQ(log.entries.size(), 4U);
  EXPECT_EQ(read_part(log.entries[1])->bytes, "a");
  EXPECT_EQ(read_part(log.entries[2])->bytes, std::string(10, 'b'));
}

// The next leader, though it be this node, knows nothing of the first parts.
TEST_F(LargeWritesTest, AreNotExecutedIfTheLeadershipEndsBeforeTheLastPart) {
  add(std::string(100, 'x'));
  large.propose(now);
  log.said.term = Term{3};
  log.said.leader = NodeId{1};
  large.propose(now);
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].status, ClientReply::Status::kNotLeader);
  EXPECT_EQ(log.entries.size(), 4U);
  EXPECT_EQ(large.size(), 0U);
}

TEST_F(LargeWritesTest, AFollowerRefusesThem) {
  log.said.role = Role::kFollower;
  add(std::string(100, 'x'));
  large.propose(now);
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].status, ClientReply::Status::kNotLeader);
}

TEST_F(LargeWritesTest, AreGivenUpIfNothingMoves) {
  add(std::string(100, 'x'));
  add(std::string(100, 'y'));
  large.propose(now);
  EXPECT_EQ(large.deadline(), now.mono + seconds(3));
  pass(seconds(2));
  log.said.commit = Index{1};
  large.propose(now);  // the first one has moved on
  pass(seconds(1));
  large.propose(now);
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].status, ClientReply::Status::kRefused);
  EXPECT_EQ(large.size(), 1U);
  pass(seconds(2));
  large.propose(now);
  EXPECT_EQ(replies.size(), 2U);
  EXPECT_EQ(large.deadline(), kNever);
}

TEST_F(LargeWritesTest, WaitForRoomInTheLog) {
  log.room = false;
  add(std::string(100, 'x'));
  large.propose(now);
  EXPECT_TRUE(log.entries.empty());
  log.room = true;
  large.propose(now);
  EXPECT_EQ(log.entries.size(), 4U);
}

TEST_F(LargeWritesTest, ARequestThatIsAskedForAgainGoesOnWhereItWas) {
  const RequestName name{SessionId{5}, 1};
  add(std::string(100, 'x'), name);
  large.propose(now);
  std::unique_ptr<Responder> again = std::make_unique<Recorder>(replies);
  EXPECT_EQ(large.replace({SessionId{5}, 2}, again), nullptr);
  EXPECT_NE(again, nullptr);
  EXPECT_NE(large.replace(name, again), nullptr);
  EXPECT_EQ(again, nullptr);
  EXPECT_EQ(large.size(), 1U);
}

}  // namespace replica_large_writes_test
}  // namespace
}  // namespace synchrodb
