// What a log may hold, and what becomes of commands above that.
#include "engine/requests/feature_level.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "engine/base/hex.h"
#include "engine/command_table/command_table.h"
#include "engine/keyspace/snapshot_format.h"
#include "engine/rdb/dump.h"
#include "engine/requests/errors.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_feature_level_test {

void raise(Machine& machine, std::uint32_t level = kFeatureLevel) {
  machine.apply_payload(encode_feature_level(level), EntryKind::kFeatureLevel);
}

std::string serialized(const StateMachine& state) {
  std::string bytes;
  state.serialize(bytes);
  return bytes;
}

// A leader of the first release would propose it all the same: then nobody knows it.
TEST(FeatureLevel, BelowItACommandIsUnknownInTheLogAndChangesNothing) {
  Machine machine;
  machine.run({"SET", "k", "v"});
  const Argv later{"DELEX", "k"};
  EXPECT_EQ(machine.run(later), errors::unknown_command(later));
  EXPECT_EQ(machine.read({"GET", "k"}), Reply::bulk("v"));
  EXPECT_EQ(machine.state().feature_gated(encode_command(later)), "delex");
  EXPECT_EQ(machine.state().feature_gated(encode_command({"DEL", "k"})), "");
  EXPECT_TRUE(
      machine.read({"DIGEST", "k"}).has_error_code(error_text(InternalError::kFeatureGated)));
}

TEST(FeatureLevel, IsRaisedByAnEntryAndNeverFalls) {
  Machine machine;
  machine.run({"SET", "k", "v"});
  raise(machine);
  raise(machine, 0);
  EXPECT_EQ(machine.state().feature_level(), kFeatureLevel);
  EXPECT_EQ(machine.state().feature_gated(encode_command({"DELEX", "k"})), "");
  EXPECT_EQ(machine.run({"DELEX", "k"}), Reply::integer(1));
}

TEST(FeatureLevel, IsPartOfTheState) {
  Machine older;
  Machine newer;
  older.apply_payload("", EntryKind::kNoop);
  raise(newer);
  EXPECT_NE(older.state().digest(), newer.state().digest());
  StateMachine restored;
  ASSERT_TRUE(restored.restore(serialized(newer.state())));
  EXPECT_EQ(restored.feature_level(), kFeatureLevel);
  EXPECT_EQ(restored.digest(), newer.state().digest());
}

// Until the level rises, every node may go back to the first release.
TEST(FeatureLevel, TheStateBelowItIsWrittenAsTheFirstReleaseReadsIt) {
  Machine machine;
  machine.run({"SET", "k", "v"});
  EXPECT_EQ(serialized(machine.state())[kStateMagic.size()], 1);
  raise(machine);
  EXPECT_EQ(serialized(machine.state())[kStateMagic.size()], 2);
}

TEST(FeatureLevel, AStateOfALaterReleaseIsRefusedWithAReason) {
  std::string bytes;
  put_state_head(Index{1}, WallTime{1}, kFeatureLevel + 1, 0, bytes);
  StateMachine machine;
  const Result<> restored = machine.restore(bytes);
  ASSERT_FALSE(restored);
  EXPECT_EQ(restored.error().code, ErrorCode::kUnsupported);
  EXPECT_NE(restored.error().message.find("run a later one"), std::string::npos)
      << restored.error().message;
}

TEST(FeatureLevel, PeopleAreToldWhatIsAboveIt) {
  const std::vector<std::string> above = features_above(0);
  EXPECT_NE(std::find(above.begin(), above.end(), "DELEX"), above.end());
  EXPECT_EQ(std::find(above.begin(), above.end(), "DEL"), above.end());
  EXPECT_TRUE(features_above(kFeatureLevel).empty());
}

// The replies below the level are those of the second release.
TEST(FeatureLevel, NewerOptionsAreErrorsUntilTheirLevel) {
  const std::string from_valkey = *from_hex("000568656c6c6f5000ac5816e7fb6647fe");
  const struct {
    Argv call;
    std::string before;
    std::string after;
  } cases[] = {
      {{"ZREVRANK", "z", "a", "WITHSCORE"},
       "wrong number of arguments for 'zrevrank'",
       "[:1, ,1.500000]"},
      {{"ZRANK", "z", "c", "withscore"}, "wrong number of arguments for 'zrank'", "nil-array"},
      {{"EVAL", "return redis.call('zrank', 'z', 'b', 'withscore')", "0"},
       "Wrong number of args",
       R"([:1, "2"])"},
      {{"HSCAN", "h", "0", "NOVALUES", "MATCH", "f*"}, "syntax error", R"(["0", ["f"]])"},
      {{"XREAD", "STREAMS", "x", "none", "+", "+"},
       "Invalid stream ID",
       R"(["x", [["2-0", ["a", "b"]]]])"},
      {{"RESTORE", "r", "0", from_valkey}, "version or checksum", R"(+"OK")"}};
  Machine machine;
  raise(machine, 1);
  machine.run({"ZADD", "z", "1.5", "a", "2", "b"});
  machine.run({"HSET", "h", "f", "v", "g", "w"});
  for (const char* id : {"1-0", "2-0", "3-0"}) machine.run({"XADD", "x", id, "a", "b"});
  machine.run({"XDEL", "x", "3-0"});
  EXPECT_EQ(machine.state().feature_gated(encode_command(cases[0].call)), "zrevrank");
  EXPECT_EQ(machine.state().feature_gated(encode_command({"ZRANK", "z", "a"})), "");
  for (const auto& one : cases)
    EXPECT_NE(line_of(machine.run(one.call)).find(one.before), std::string::npos) << one.before;
  raise(machine);
  for (const auto& one : cases) EXPECT_EQ(line_of(machine.run(one.call)), one.after);

  std::string unknown_form = "\x40xyz";
  rdb::put_end(
      12, [] {}, unknown_form);
  EXPECT_TRUE(machine.run({"RESTORE", "u", "0", unknown_form})
                  .text()
                  .starts_with("ERR the dump has RDB type 64"));
}

TEST(Delex, DeletesWhatIsAsExpected) {
  Machine machine;
  raise(machine);
  const auto delex = [&](const Argv& condition) {
    machine.run({"SET", "lock", "mine"});
    Argv argv{"DELEX", "lock"};
    argv.insert(argv.end(), condition.begin(), condition.end());
    return line_of(machine.run(argv));
  };
  EXPECT_EQ(delex({}), ":1");
  EXPECT_EQ(delex({"IFEQ", "mine"}), ":1");
  EXPECT_EQ(machine.read({"EXISTS", "lock"}), Reply::integer(0));
  EXPECT_EQ(delex({"ifeq", "yours"}), ":0");
  EXPECT_EQ(machine.read({"EXISTS", "lock"}), Reply::integer(1));
  EXPECT_EQ(delex({"IFNE", "yours"}), ":1");
  EXPECT_EQ(delex({"IFNE", "mine"}), ":0");
  const std::string digest = machine.read({"DIGEST", "lock"}).text();
  EXPECT_EQ(digest.size(), 16U);
  EXPECT_EQ(delex({"IFDEQ", digest}), ":1");
  EXPECT_EQ(delex({"IFDNE", digest}), ":0");
  EXPECT_EQ(delex({"IFDNE", std::string(16, '0')}), ":1");
  EXPECT_EQ(delex({"IFDEQ", "12"}), "-\"ERR must be exactly 16 hexadecimal characters\"");
  EXPECT_EQ(delex({"IFGT", "1"}), "-\"ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE\"");
  EXPECT_EQ(delex({"IFEQ"}), "-\"ERR wrong number of arguments for 'delex' command\"");
  machine.run({"DEL", "lock"});
  EXPECT_EQ(machine.run({"DELEX", "lock", "IFNE", "mine"}), Reply::integer(0));
}

// XXH3's own test vector: of no bytes, with its seed 0.
TEST(Digest, IsThatOfXxh3) {
  Machine machine;
  raise(machine);
  machine.run({"SET", "empty", ""});
  EXPECT_EQ(machine.read({"DIGEST", "empty"}), Reply::bulk("2d06800538d394c2"));
  EXPECT_EQ(machine.read({"DIGEST", "absent"}), Reply::nil());
}

}  // namespace kv_feature_level_test
}  // namespace
}  // namespace synchrodb::testing
