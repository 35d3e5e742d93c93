// What commands tell of the keys they touch, in Redis' words.
#include "engine/keyspace/key_events.h"

#include <gtest/gtest.h>

#include "tests/engine/support/kv_support.h"

namespace synchrodb {
namespace {
namespace kv_key_events_test {

using testing::Argv;

class Ear final : public ChangeListener {
 public:
  EventMask wanted = ~bit_of(EventClass::kNew);
  std::string heard;

  void on_changes(const EntryChanges&) override {}
  void on_replaced(Index) override {}
  EventMask wanted_events() const override { return wanted; }
  void on_event(const KeyEvent& event) override {
    add(std::string(event.name) + ":" + std::string(event.key));
    if (event.database > 0) heard += "@" + std::to_string(event.database);
  }
  void on_published(const PublishedRef& message) override {
    add(message->channel + "=" + message->text);
  }

 private:
  void add(const std::string& what) { heard += (heard.empty() ? "" : " ") + what; }
};

class KvKeyEvents : public ::testing::Test {
 protected:
  void SetUp() override {
    machine.upgrade();
    machine.state().listen(&ear);
  }
  std::string events_of(const Argv& command) {
    ear.heard.clear();
    const Reply reply = machine.run(command);
    EXPECT_FALSE(reply.is_error()) << to_string(reply);
    return ear.heard;
  }

  Ear ear;
  testing::Machine machine;
};

TEST_F(KvKeyEvents, TellWhatACommandHasDoneAndNothingElse) {
  EXPECT_EQ(events_of({"SET", "k", "v", "EX", "100"}), "set:k expire:k");
  EXPECT_EQ(events_of({"SET", "k", "v", "NX"}), "");
  EXPECT_EQ(events_of({"DEL", "k", "none"}), "del:k");
  EXPECT_EQ(events_of({"RPUSH", "l", "1", "2"}), "rpush:l");
  EXPECT_EQ(events_of({"LMOVE", "l", "m", "LEFT", "RIGHT"}), "rpush:m lpop:l");
  EXPECT_EQ(events_of({"LPOP", "l"}), "lpop:l del:l");
  EXPECT_EQ(events_of({"SADD", "s", "a"}), "sadd:s");
  EXPECT_EQ(events_of({"SADD", "s", "a"}), "");
  EXPECT_EQ(events_of({"SMOVE", "s", "t", "a"}), "srem:s del:s sadd:t");
  EXPECT_EQ(events_of({"SINTERSTORE", "t", "t", "none"}), "del:t");
  EXPECT_EQ(events_of({"RENAME", "m", "n"}), "rename_from:m rename_to:n");
  EXPECT_EQ(events_of({"EXPIRE", "n", "-1"}), "del:n");
  EXPECT_EQ(events_of({"GET", "n"}), "");
}

TEST_F(KvKeyEvents, ComeInOneOrderWithMessages) {
  Request request;
  request.commands = {{"SET", "a", "1"}, {"PUBLISH", "c", "x"}, {"DEL", "a"}};
  machine.apply(request);
  EXPECT_EQ(ear.heard, "set:a c=x del:a");
  ear.heard.clear();
  ear.wanted = 0;
  machine.apply(request);
  EXPECT_EQ(ear.heard, "c=x");
}

TEST_F(KvKeyEvents, NameTheDatabase) {
  events_of({"SET", "k", "v"});
  EXPECT_EQ(events_of({"MOVE", "k", "3"}), "move_from:k move_to:k@3");
}

TEST_F(KvKeyEvents, TellOfAnExpiryWhenTheLogSaysSo) {
  events_of({"SET", "k", "v", "PX", "10"});
  ear.heard.clear();
  machine.tick(9);
  EXPECT_EQ(ear.heard, "");
  machine.tick(9);
  EXPECT_EQ(ear.heard, "expired:k");
}

TEST_F(KvKeyEvents, AreNotedOnlyWhereSomebodyWantsThem) {
  ear.wanted = bit_of(EventClass::kNew) | bit_of(EventClass::kGeneric);
  EXPECT_EQ(events_of({"SET", "k", "v"}), "new:k");
  EXPECT_EQ(events_of({"SET", "k", "w"}), "");
  EXPECT_EQ(events_of({"COPY", "k", "c"}), "new:c copy_to:c");
  EXPECT_EQ(events_of({"COPY", "k", "c", "REPLACE"}), "new:c copy_to:c");
  ear.wanted = 0;
  EXPECT_EQ(events_of({"DEL", "k"}), "");
}

TEST_F(KvKeyEvents, OfAScriptThatWasUndoneNothingIsTold) {
  EXPECT_EQ(events_of({"EVAL", "redis.call('SET', KEYS[1], 1)", "1", "k"}), "set:k");
  ear.heard.clear();
  const Reply ended = machine.run(
      {"EVAL",
       "redis.call('SET', 'j', 1) redis.call('PUBLISH', 'c', 'x') redis.call('DEL', 'k') "
       "while true do end",
       "0"});
  EXPECT_TRUE(ended.is_error());
  EXPECT_EQ(ear.heard, "");
}

TEST_F(KvKeyEvents, OfStreamsTellOfGroupsAndNewConsumers) {
  EXPECT_EQ(events_of({"XGROUP", "CREATE", "x", "g", "$", "MKSTREAM"}), "xgroup-create:x");
  EXPECT_EQ(events_of({"XADD", "x", "MAXLEN", "1", "1-1", "f", "v"}), "xadd:x");
  EXPECT_EQ(events_of({"XADD", "x", "MAXLEN", "1", "1-2", "f", "v"}), "xadd:x xtrim:x");
  EXPECT_EQ(events_of({"XREADGROUP", "GROUP", "g", "a", "STREAMS", "x", ">"}),
            "xgroup-createconsumer:x");
  EXPECT_EQ(events_of({"XCLAIM", "x", "g", "a", "0", "1-2"}), "");
  EXPECT_EQ(events_of({"XGROUP", "DELCONSUMER", "x", "g", "a"}), "xgroup-delconsumer:x");
  EXPECT_EQ(events_of({"XGROUP", "DELCONSUMER", "x", "g", "a"}), "");
}

}  // namespace kv_key_events_test
}  // namespace
}  // namespace synchrodb
