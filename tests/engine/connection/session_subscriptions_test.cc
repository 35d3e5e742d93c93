// Who hears what.
#include "engine/connection/subscriptions.h"

#include <gtest/gtest.h>

#include "tests/engine/support/kv_support.h"

namespace synchrodb {
namespace {
namespace session_subscriptions_test {

class Ear final : public Subscriber {
 public:
  std::string heard;
  void on_delivery(Delivery delivery) override {
    heard += (delivery.pattern != nullptr ? *delivery.pattern + "|" : "") +
             delivery.message->channel + "=" + delivery.message->text + " ";
  }
  void on_gap() override { heard += "gap "; }
};

PublishedRef message(std::string channel, std::string text, bool sharded = false) {
  return std::make_shared<const PublishedMessage>(
      PublishedMessage{std::move(channel), std::move(text), sharded});
}

TEST(Subscriptions, EachHearsItsChannelsAndPatternsOnceEach) {
  Subscriptions all;
  Ear a, b;
  EXPECT_TRUE(all.add(a, Topic::kChannel, "news"));
  EXPECT_FALSE(all.add(a, Topic::kChannel, "news"));
  all.add(a, Topic::kPattern, "n*");
  all.add(b, Topic::kPattern, "*");
  all.add(b, Topic::kShardChannel, "news");
  EXPECT_EQ(all.receivers("news", false), 3U);
  EXPECT_EQ(all.receivers("news", true), 1U);
  all.deliver(message("news", "1"));
  all.deliver(message("other", "2"));
  all.deliver(message("news", "3", true));
  EXPECT_EQ(a.heard, "news=1 n*|news=1 ");
  EXPECT_EQ(b.heard, "*|news=1 *|other=2 news=3 ");
}

TEST(Subscriptions, WhoLeavesHearsNothingAndLeavesNothingBehind) {
  Subscriptions all;
  Ear a, b;
  for (Ear* ear : {&a, &b}) {
    all.add(*ear, Topic::kChannel, "c");
    all.add(*ear, Topic::kPattern, "p*");
  }
  EXPECT_TRUE(all.remove(a, Topic::kChannel, "c"));
  EXPECT_FALSE(all.remove(a, Topic::kChannel, "c"));
  EXPECT_EQ(all.subscribers(Topic::kChannel, "c"), 1U);
  all.leave(b);
  EXPECT_FALSE(b.subscribed());
  EXPECT_EQ(all.name_count(Topic::kChannel), 0U);
  EXPECT_EQ(all.names(Topic::kPattern, "*"), std::vector<std::string>{"p*"});
  all.tell_gap();
  all.leave(a);
  EXPECT_EQ(a.heard + b.heard, "gap ");
  EXPECT_EQ(all.name_count(Topic::kPattern), 0U);
}

// What the log publishes reaches the listener in its order, and changes no state but the log's own.
TEST(Subscriptions, MessagesComeWithTheEntriesThatPublishThem) {
  struct Told final : ChangeListener {
    std::string text;
    void on_changes(const EntryChanges& changes) override {
      text += "changed " + std::string(changes.keys.front().key) + "; ";
    }
    void on_replaced(Index) override {}
    void on_published(const PublishedRef& message) override {
      text += message->channel + (message->sharded ? "#" : ":") + message->text + "; ";
    }
  } told;
  testing::Machine machine;
  machine.upgrade();
  machine.state().listen(&told);
  machine.run({"SET", "k", "v"});
  EXPECT_EQ(machine.run({"PUBLISH", "c", "one"}), Reply::integer(0));
  Request request;
  request.transaction = true;
  request.commands = {{"SPUBLISH", "c", "two"}, {"SET", "k", "w"}, {"PUBLISH", "d", "three"}};
  machine.apply(request);
  EXPECT_EQ(machine.state().announced(), 3U);
  EXPECT_EQ(told.text, "changed k; c:one; changed k; c#two; d:three; ");
}

}  // namespace session_subscriptions_test
}  // namespace
}  // namespace synchrodb
