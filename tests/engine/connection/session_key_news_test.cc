// Which changes wake a client that is blocked in XREAD.
#include "engine/connection/key_news.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>

#include "engine/keyspace/databases.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace session_key_news_test {

// Every deadline has passed.
class NoFibers final : public Fibers {
 public:
  Fiber* spawn(const char*, std::function<void()>) override { return nullptr; }
  Fiber* current() override { return nullptr; }
  bool park(Instant) override { return false; }
  void wake(Fiber*) override {}
  void cancel(Fiber*) override {}
};

class BlockedReader : public ::testing::Test {
 protected:
  void SetUp() override { machine_.upgrade(); }

  bool is_woken_by(const Argv& command) {
    EXPECT_FALSE(machine_.run(command).is_error());
    news_.on_change(0, {"s", machine_.state().keys().at(0).find(KeyRef("s"))});
    return event_->wait();
  }

  Machine machine_;
  NoFibers fibers_;
  KeyNews news_;
  std::shared_ptr<Event> event_ = std::make_shared<Event>(fibers_);
  KeyNews::Watch watch_{&news_, 0, {"s", "s"}, event_};
};

TEST_F(BlockedReader, SleepsThroughWhatConsumersDo) {
  EXPECT_TRUE(is_woken_by({"XADD", "s", "1", "f", "v"}));
  EXPECT_FALSE(is_woken_by({"XGROUP", "CREATE", "s", "g", "0"}));
  EXPECT_FALSE(is_woken_by({"XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"}));
  EXPECT_FALSE(is_woken_by({"XACK", "s", "g", "1"}));
  EXPECT_TRUE(is_woken_by({"XADD", "s", "2", "f", "v"}));
}

TEST_F(BlockedReader, WakesWhenADeletedEntryIsBack) {
  EXPECT_TRUE(is_woken_by({"XADD", "s", "1", "f", "v"}));
  machine_.run({"COPY", "s", "saved"});
  is_woken_by({"XDEL", "s", "1"});
  EXPECT_TRUE(is_woken_by({"RENAME", "saved", "s"}));
}

TEST_F(BlockedReader, WakesWhenAnExpiredStreamIsMadeAgain) {
  EXPECT_TRUE(is_woken_by({"XADD", "s", "1", "f", "v"}));
  is_woken_by({"PEXPIRE", "s", "1"});
  machine_.now_ms += 10;
  const KeyNews::Watch later(&news_, 0, {"s"}, event_);
  EXPECT_TRUE(is_woken_by({"XADD", "s", "1", "f", "w"}));
}

TEST_F(BlockedReader, ForgetsTheNewestEntryWhenChangesWereMissed) {
  EXPECT_TRUE(is_woken_by({"XADD", "s", "1", "f", "v"}));
  machine_.run({"FLUSHALL"});
  news_.on_all();
  EXPECT_TRUE(event_->wait());
  EXPECT_TRUE(is_woken_by({"XADD", "s", "1", "f", "v"}));
}

}  // namespace session_key_news_test
}  // namespace
}  // namespace synchrodb::testing
