// SUBSCRIBE and its kin, PUBSUB, and what a subscriber may still ask.
#include <gtest/gtest.h>

#include <string>

#include "tests/net/support/commands_support.h"

namespace synchrodb::net::testing {
namespace {
namespace commands_pubsub_test {

class PubSubCommands : public ::testing::Test {
 protected:
  PubSubCommands() { commands.greet(a); }

  // All replies of the command, on one line.
  std::string ask(const Argv& argv) {
    std::string line = line_of(serve(commands, context, a, argv), a.resp);
    for (const Reply& more : a.more_replies) line += " " + line_of(more, a.resp);
    a.more_replies.clear();
    return line;
  }

  FakeContext context;
  ServerCommands commands{context};
  ClientState& a = context.connect();
};

TEST_F(PubSubCommands, EachNameIsConfirmedWithTheCountSoFar) {
  EXPECT_EQ(ask({"SUBSCRIBE", "x", "y", "x"}),
            R"(["subscribe", "x", :1] ["subscribe", "y", :2] ["subscribe", "x", :2])");
  EXPECT_EQ(ask({"PSUBSCRIBE", "*"}), R"(["psubscribe", "*", :3])");
  EXPECT_EQ(ask({"SSUBSCRIBE", "x"}), R"(["ssubscribe", "x", :1])") << "counted by themselves";
  EXPECT_EQ(ask({"UNSUBSCRIBE", "z", "x"}), R"(["unsubscribe", "z", :3] ["unsubscribe", "x", :2])");
  EXPECT_EQ(ask({"UNSUBSCRIBE"}), R"(["unsubscribe", "y", :1])");
  EXPECT_EQ(ask({"UNSUBSCRIBE"}), R"(["unsubscribe", nil, :1])");
  EXPECT_EQ(ask({"PUNSUBSCRIBE"}), R"(["punsubscribe", "*", :0])");
  EXPECT_EQ(ask({"SUNSUBSCRIBE"}), R"(["sunsubscribe", "x", :0])");
}

TEST_F(PubSubCommands, ASubscriberOfTheOldProtocolMayNotAskForMuchElse) {
  ask({"SUBSCRIBE", "x"});
  EXPECT_EQ(ask({"PING"}), R"(["pong", ""])");
  EXPECT_EQ(ask({"PING", "me"}), R"(["pong", "me"])");
  EXPECT_EQ(ask({"get", "k"}),
            R"(-"ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / )"
            R"(RESET are allowed in this context")");
  EXPECT_EQ(ask({"RESET"}), R"(+"RESET")");
  EXPECT_EQ(ask({"get", "k"}), "nil");
  EXPECT_FALSE(a.subscriber->subscribed());
  a.resp = 3;
  ask({"SUBSCRIBE", "x"});
  EXPECT_EQ(ask({"get", "k"}), "nil") << "RESP3 tells messages and replies apart";
}

TEST_F(PubSubCommands, TellWhoListens) {
  a.resp = 3;
  ask({"SUBSCRIBE", "news", "other"});
  ask({"PSUBSCRIBE", "n*"});
  ask({"SSUBSCRIBE", "shard"});
  EXPECT_EQ(ask({"PUBSUB", "CHANNELS"}), R"(["news", "other"])");
  EXPECT_EQ(ask({"PUBSUB", "CHANNELS", "n*"}), R"(["news"])");
  EXPECT_EQ(ask({"PUBSUB", "NUMSUB", "news", "none"}), R"(["news", :1, "none", :0])");
  EXPECT_EQ(ask({"PUBSUB", "NUMPAT"}), ":1");
  EXPECT_EQ(ask({"PUBSUB", "SHARDCHANNELS"}), R"(["shard"])");
  EXPECT_EQ(ask({"PUBSUB", "SHARDNUMSUB", "shard"}), R"(["shard", :1])");
  EXPECT_EQ(client_flags(a), "P");
  Reply count = Reply::integer(0);
  commands.count_receivers(a, {"publish", "news", "text"}, Index{1}, count);
  EXPECT_EQ(count, Reply::integer(2));
}

TEST_F(PubSubCommands, SubscriptionsAreBounded) {
  const std::string long_name(Subscriptions::kLongestName + 1, 'x');
  EXPECT_EQ(ask({"SUBSCRIBE", "x", long_name}),
            R"(-"ERR the name of a channel has at most 1048576 bytes")");
  EXPECT_FALSE(a.subscriber->subscribed());
  EXPECT_EQ(ask(Argv(Subscriptions::kMostNames + 2, "subscribe")),
            R"(-"ERR a connection has at most 100000 subscriptions of a kind")");
}

}  // namespace commands_pubsub_test
}  // namespace
}  // namespace synchrodb::net::testing
