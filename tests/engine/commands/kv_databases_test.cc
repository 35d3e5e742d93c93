// Sixteen databases in one state machine.
#include <gtest/gtest.h>

#include <string>

#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_databases_test {

class DatabasesTest : public ::testing::Test {
 protected:
  std::string ask(std::uint8_t database, const Argv& argv) {
    Request request;
    request.commands = {argv};
    request.database = database;
    return line_of(machine.apply(request));
  }

  Machine machine;
};

TEST_F(DatabasesTest, EachHasItsOwnKeys) {
  machine.upgrade();
  ask(0, {"SET", "k", "zero"});
  ask(5, {"SET", "k", "five"});
  ask(5, {"SET", "j", "five"});
  EXPECT_EQ(ask(0, {"GET", "k"}) + ask(5, {"GET", "k"}) + ask(1, {"GET", "k"}),
            R"("zero""five"nil)");
  EXPECT_EQ(ask(0, {"DBSIZE"}) + ask(5, {"DBSIZE"}), ":1:2");
  EXPECT_EQ(ask(5, {"MOVE", "j", "0"}) + ask(5, {"MOVE", "k", "0"}), ":1:0");
  EXPECT_EQ(ask(0, {"COPY", "k", "k", "DB", "5"}), ":0");
  EXPECT_EQ(ask(0, {"COPY", "k", "k", "DB", "5", "REPLACE"}), ":1");
  EXPECT_EQ(ask(5, {"GET", "k"}), R"("zero")");
  EXPECT_EQ(ask(0, {"COPY", "k", "j", "DB", "16"}), R"(-"ERR DB index is out of range")");
  ask(5, {"FLUSHDB"});
  EXPECT_EQ(ask(0, {"DBSIZE"}) + ask(5, {"DBSIZE"}), ":2:0");
  ask(5, {"SET", "k", "again"});
  ask(3, {"FLUSHALL"});
  EXPECT_EQ(ask(0, {"DBSIZE"}) + ask(5, {"DBSIZE"}), ":0:0");
}

TEST_F(DatabasesTest, KeysExpireInAllOfThem) {
  machine.upgrade();
  ask(0, {"SET", "k", "v", "PX", "5000"});
  ask(7, {"SET", "k", "v", "PX", "1000"});
  EXPECT_EQ(machine.state().earliest_expiry(), at_ms(kToday + 1001));
  machine.tick(2000);
  EXPECT_EQ(machine.state().key_count(), 1U);
  EXPECT_EQ(machine.state().databases(machine.state().stamp()).size(), 1U);
}

TEST_F(DatabasesTest, ASnapshotHasThemAll) {
  machine.upgrade();
  for (int i = 0; i < 3000; ++i) {
    ask(static_cast<std::uint8_t>(i % 4), {"SET", "k" + std::to_string(i), std::to_string(i)});
  }
  ask(2, {"FLUSHDB"});
  std::string whole;
  machine.state().serialize(whole);
  machine.state().begin_snapshot();
  std::string pieces;
  for (bool over = false; !over;) {
    over = machine.state().next_piece(700, pieces);
    ask(3, {"APPEND", "k3", "more"});
    ask(9, {"SET", "new", "x"});
    ask(1, {"SWAPDB", "0", "3"});
  }
  EXPECT_EQ(pieces, whole);
  StateMachine restored;
  ASSERT_TRUE(restored.restore(whole));
  EXPECT_EQ(restored.key_count(), 2250U);
  std::string again;
  restored.serialize(again);
  EXPECT_EQ(again, whole);
}

TEST_F(DatabasesTest, TwoSwapTheirKeys) {
  machine.upgrade();
  ask(0, {"SET", "k", "zero"});
  ask(0, {"SET", "j", "zero", "PX", "1000"});
  ask(4, {"SET", "k", "four"});
  EXPECT_EQ(ask(9, {"SWAPDB", "0", "4"}), R"(+"OK")");
  EXPECT_EQ(ask(0, {"GET", "k"}) + ask(4, {"GET", "k"}) + ask(4, {"DBSIZE"}), R"("four""zero":2)");
  machine.tick(2000);
  EXPECT_EQ(ask(4, {"DBSIZE"}), ":1");

  Request request;
  request.commands = {{"GET", "k"}, {"SWAPDB", "4", "0"}, {"GET", "k"}, {"SET", "k", "new"}};
  request.transaction = true;
  EXPECT_EQ(line_of(machine.apply(request)), R"(["four", +"OK", "zero", +"OK"])");
  EXPECT_EQ(ask(0, {"GET", "k"}) + ask(4, {"GET", "k"}), R"("new""four")");

  EXPECT_EQ(ask(0, {"SWAPDB", "0", "16"}), R"(-"ERR DB index is out of range")");
  EXPECT_EQ(ask(0, {"SWAPDB", "0", "-1"}), R"(-"ERR DB index is out of range")");
  EXPECT_EQ(ask(0, {"SWAPDB", "x", "0"}), R"(-"ERR invalid first DB index")");
}

// An older member would take such a request for damage.
TEST_F(DatabasesTest, TheFirstReleaseHasOne) {
  Request request;
  request.commands = {{"SET", "k", "v"}};
  request.database = 1;
  EXPECT_EQ(machine.state().feature_gated(encode(request)), "select");
  EXPECT_EQ(line_of(machine.apply(request)), R"(-"ERR malformed log entry")");
  EXPECT_EQ(ask(0, {"COPY", "k", "j", "DB", "1"}), R"(-"ERR DB index is out of range")");
  machine.upgrade();
  EXPECT_EQ(machine.state().feature_gated(encode(request)), "");
  EXPECT_EQ(line_of(machine.apply(request)), R"(+"OK")");
}

// It empties all that it has by FLUSHDB, too.
TEST_F(DatabasesTest, BeforeAnUpgradeBothFlushesAreOne) {
  Machine other;
  for (Machine* one : {&machine, &other}) one->run({"SET", "k", "v"});
  EXPECT_EQ(machine.run({"FLUSHDB"}), Reply::ok());
  EXPECT_EQ(other.run({"FLUSHALL"}), Reply::ok());
  EXPECT_EQ(machine.state().digest(), other.state().digest());
}

}  // namespace kv_databases_test
}  // namespace
}  // namespace synchrodb::testing
