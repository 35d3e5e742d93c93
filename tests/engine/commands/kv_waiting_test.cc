// Commands that wait for something to take, as the log has them.
#include <gtest/gtest.h>

#include "engine/command_table/awaited.h"
#include "engine/commands/blocking.h"
#include "engine/requests/errors.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb {
namespace {
namespace kv_waiting_test {

using testing::Argv;
using testing::line_of;

const std::string kNothing = "-\"" + std::string(error_text(InternalError::kNothingYet)) + "\"";

class WaitingRequest : public ::testing::Test {
 protected:
  WaitingRequest() {
    machine.upgrade();
    session = machine.open_session();
  }

  std::string attempt(const Argv& argv, Waiting waiting, std::uint64_t sequence = 1) {
    Request request;
    request.session = session;
    request.sequence = sequence;
    request.waiting = waiting;
    request.commands.push_back(argv);
    return line_of(machine.apply(request));
  }
  std::string run(const Argv& argv) { return line_of(machine.run(argv)); }

  testing::Machine machine;
  SessionId session;
};

TEST_F(WaitingRequest, FindsNothingAsIfItHadNotBeenAsked) {
  const std::uint64_t digest = machine.state().key_count();
  EXPECT_EQ(attempt({"BLPOP", "q", "0"}, Waiting::kFirst), kNothing);
  EXPECT_EQ(attempt({"BLPOP", "q", "0"}, Waiting::kAgain), kNothing);
  EXPECT_EQ(machine.state().latest_request(session), 0U);
  EXPECT_EQ(machine.state().key_count(), digest);
  run({"RPUSH", "q", "a", "b"});
  EXPECT_EQ(attempt({"BLPOP", "q", "0"}, Waiting::kAgain), R"(["q", "a"])");
}

TEST_F(WaitingRequest, TakesOnceHoweverOftenItStandsInTheLog) {
  run({"RPUSH", "q", "a", "b"});
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(attempt({"BLPOP", "q", "0"}, Waiting::kAgain), R"(["q", "a"])");
  }
  EXPECT_EQ(attempt({"BLPOP", "q", "0"}, Waiting::kLast), R"(["q", "a"])");
  EXPECT_EQ(run({"LRANGE", "q", "0", "-1"}), R"(["b"])");
}

TEST_F(WaitingRequest, TakesNothingAfterItsEnd) {
  EXPECT_EQ(attempt({"BLPOP", "q", "0"}, Waiting::kLast), "nil-array");
  run({"RPUSH", "q", "a"});
  EXPECT_EQ(attempt({"BLPOP", "q", "0"}, Waiting::kAgain), "nil-array");
  EXPECT_EQ(attempt({"BLPOP", "q", "0"}, Waiting::kOver, 2), "nil-array");
  EXPECT_EQ(attempt({"BLPOP", "q", "0"}, Waiting::kAgain, 2), "nil-array");
  EXPECT_EQ(run({"LLEN", "q"}), ":1");
}

TEST_F(WaitingRequest, GivesBackWhatAClientThatIsGoneHasTaken) {
  const std::vector<Argv> commands{
      {"BLPOP", "q", "0"},
      {"BRPOP", "none", "q", "0"},
      {"BLMPOP", "0", "2", "none", "q", "LEFT", "COUNT", "3"},
      {"BLMPOP", "0", "1", "q", "right", "COUNT", "100"},
      {"BZPOPMIN", "z", "0"},
      {"BZPOPMAX", "z", "0"},
      {"BZMPOP", "0", "1", "z", "MIN", "COUNT", "2"},
  };
  run({"RPUSH", "q", "a", "b", "c", "d"});
  run({"ZADD", "z", "0.1", "x", "-inf", "y", "7", "w"});
  const auto contents = [&] {
    return run({"LRANGE", "q", "0", "-1"}) + run({"ZRANGE", "z", "0", "-1", "WITHSCORES"});
  };
  const std::string before = contents();
  std::uint64_t sequence = 0;
  for (const Argv& argv : commands) {
    EXPECT_EQ(attempt(argv, Waiting::kAgain, ++sequence)[0], '[') << argv[0];
    EXPECT_NE(contents(), before) << argv[0];
    // The second copy in the log finds it given back.
    EXPECT_EQ(attempt(argv, Waiting::kOver, sequence), "nil-array") << argv[0];
    EXPECT_EQ(attempt(argv, Waiting::kOver, sequence), "nil-array") << argv[0];
    EXPECT_EQ(attempt(argv, Waiting::kAgain, sequence), "nil-array") << argv[0];
    EXPECT_EQ(contents(), before) << argv[0];
  }
}

// It is in no danger there.
TEST_F(WaitingRequest, LeavesWhatWasMovedWhereItIs) {
  run({"RPUSH", "q", "a"});
  EXPECT_EQ(attempt({"BLMOVE", "q", "done", "LEFT", "LEFT", "0"}, Waiting::kAgain), R"("a")");
  EXPECT_EQ(attempt({"BLMOVE", "q", "done", "LEFT", "LEFT", "0"}, Waiting::kOver), R"("a")");
  EXPECT_EQ(run({"LRANGE", "done", "0", "-1"}), R"(["a"])");
}

TEST_F(WaitingRequest, MindsKeysOfAnotherTypeOnlyAtFirst) {
  run({"SET", "s", "text"});
  EXPECT_EQ(attempt({"BLPOP", "s", "q", "0"}, Waiting::kFirst).substr(0, 10), "-\"WRONGTYP");
  EXPECT_EQ(attempt({"BLPOP", "s", "q", "0"}, Waiting::kAgain, 2), kNothing);
  run({"RPUSH", "q", "a"});
  EXPECT_EQ(attempt({"BLPOP", "s", "q", "0"}, Waiting::kAgain, 2), R"(["q", "a"])");
  EXPECT_EQ(attempt({"BLMOVE", "s", "q", "LEFT", "LEFT", "0"}, Waiting::kLast, 3), "nil");
}

// As the release before has it, whose members apply the same log.
TEST(WaitingCommand, IsUnknownBelowItsFeatureLevel) {
  testing::Machine machine;
  Request request;
  request.session = machine.open_session();
  request.sequence = 1;
  request.waiting = Waiting::kAgain;
  request.commands.push_back({"BLPOP", "q", "0"});
  EXPECT_EQ(line_of(machine.apply(request)), "-\"ERR malformed log entry\"");
  EXPECT_EQ(machine.state().feature_gated(encode(request)), "blpop");
}

TEST(WaitingCommand, IsSoughtAndOffered) {
  Request request;
  request.session = SessionId{7};
  request.sequence = 3;
  request.waiting = Waiting::kAgain;
  request.commands.push_back({"BZMPOP", "0", "3", "b", "a", "b", "MIN"});
  const std::string payload = encode(request);
  const std::optional<Sought> sought = sought_by(payload);
  ASSERT_TRUE(sought);
  EXPECT_EQ(sought->type, Type::kSortedSet);
  EXPECT_FALSE(sought->first);
  EXPECT_EQ(sought->keys, (std::vector<std::string_view>{"a", "b"}));
  EXPECT_FALSE(sought_by(encode_command({"BLPOP", "q", "0"})));

  request.commands = {{"BLMOVE", "from", "to", "LEFT", "LEFT", "0"}};
  const std::string moving = encode(request);
  EXPECT_EQ(sought_by(moving)->keys, (std::vector<std::string_view>{"from"}));
  ASSERT_EQ(prospect_of(moving).offers.size(), 1U);
  EXPECT_EQ(prospect_of(moving).offers[0].key, "to");

  const std::string push = encode_command({"LPUSH", "q", "a", "b", "c"});
  ASSERT_EQ(prospect_of(push).offers.size(), 1U);
  EXPECT_EQ(prospect_of(push).offers[0].elements, 3U);
  EXPECT_TRUE(prospect_of(encode_command({"SET", "q", "a"})).offers.empty());
  EXPECT_TRUE(prospect_of(encode_command({"LPOP", "q"})).offers.empty());

  request.waiting = Waiting::kOver;
  EXPECT_EQ(prospect_of(encode(request)).ended, (RequestName{SessionId{7}, 3}));
}

TEST(WaitingCommand, ReadsTimeoutsAsRedisDoes) {
  Duration timeout;
  EXPECT_FALSE(parse_timeout("0", timeout));
  EXPECT_EQ(timeout, Duration{});
  EXPECT_FALSE(parse_timeout("1.5", timeout));
  EXPECT_EQ(timeout, milliseconds(1500));
  EXPECT_FALSE(parse_timeout("0.0001", timeout));
  EXPECT_EQ(timeout, milliseconds(1));  // not for ever
  EXPECT_FALSE(parse_timeout("9223372036854", timeout));
  EXPECT_GT(timeout, seconds(1'000'000'000));
  EXPECT_TRUE(parse_timeout("-1", timeout));
  EXPECT_TRUE(parse_timeout("soon", timeout));
  EXPECT_TRUE(parse_timeout("1e300", timeout));
}

}  // namespace kv_waiting_test
}  // namespace
}  // namespace synchrodb
