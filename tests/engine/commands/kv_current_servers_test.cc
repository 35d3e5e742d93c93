// What Redis 8 and Valkey 9 added besides the expiry of fields, and that it waits for its feature
// level. tests/clients/current_servers_test.py compares the replies with theirs.
#include <gtest/gtest.h>

#include <string>

#include "engine/base/codec.h"
#include "engine/command_table/command_table.h"
#include "engine/commands/command_keys.h"
#include "engine/rdb/dump.h"
#include "engine/rdb/packs.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_current_servers_test {

constexpr std::uint64_t kFarMs = 4'000'000'000'000;

std::string sealed(char form, const std::string& value, char version) {
  std::string dump = form + value;
  rdb::put_end(
      version, [] {}, dump);
  return dump;
}

std::string length(std::uint64_t number) {
  std::string out;
  rdb::put_length(number, out);
  return out;
}
std::string text(std::string_view bytes) {
  return length(bytes.size()).append(bytes);
}
std::string fixed(std::uint64_t number) {
  std::string out;
  put_fixed64(number, out);
  return out;
}

// In each, the field "a" has no expiry, and "b" expires at kFarMs.
Argv dumps_of_expiring_hashes() {
  const std::string a = text("a") + text("1");
  const std::string b = text("b") + text("2");
  const std::string packed =
      text(rdb::write_listpack({"b", "2", std::to_string(kFarMs), "a", "1", "0"}));
  return {sealed(22, length(2) + length(0) + a + length(kFarMs) + b, 12), sealed(23, packed, 12),
          sealed(24, fixed(kFarMs - 5) + length(2) + length(0) + a + length(6) + b, 12),
          sealed(25, fixed(kFarMs) + packed, 14),
          sealed(22, length(2) + a + fixed(UINT64_MAX) + b + fixed(kFarMs), 80)};
}

class CurrentServers : public ::testing::Test {
 protected:
  CurrentServers() {
    machine.apply_payload(encode_feature_level(kCurrentServersLevel - 1), EntryKind::kFeatureLevel);
  }
  std::string run(const Argv& argv) { return line_of(machine.run(argv)); }

  Machine machine;
};

TEST_F(CurrentServers, RestoreReadsEveryEncodingOfExpiringFields) {
  for (const std::string& dump : dumps_of_expiring_hashes()) {
    EXPECT_TRUE(
        machine.run({"RESTORE", "h", "0", dump}).text().ends_with("'synchrodb-cli import'"));
  }
  machine.upgrade();
  for (const std::string& dump : dumps_of_expiring_hashes()) {
    ASSERT_EQ(machine.run({"RESTORE", "h", "0", dump, "REPLACE"}), Reply::ok()) << quote(dump);
    EXPECT_EQ(run({"HMGET", "h", "a", "b"}), R"(["1", "2"])");
    EXPECT_EQ(run({"HPEXPIRETIME", "h", "FIELDS", "2", "a", "b"}), "[:-1, :4000000000000]");
  }
}

TEST_F(CurrentServers, RestoreRefusesATruncatedHashAndKeepsTheOldValue) {
  machine.upgrade();
  run({"SET", "h", "old"});
  for (const std::string& dump : dumps_of_expiring_hashes()) {
    for (std::size_t size = 0; size + 11 < dump.size(); ++size) {
      const std::string cut = sealed(dump[0], dump.substr(1, size), dump[dump.size() - 10]);
      EXPECT_EQ(machine.run({"RESTORE", "h", "0", cut, "REPLACE"}).text(), "ERR Bad data format");
    }
  }
  EXPECT_EQ(run({"GET", "h"}), R"("old")");
}

TEST_F(CurrentServers, RestoreReadsNewerStreamsAndNamesWhatItCannotHold) {
  machine.upgrade();
  // No entries, the last id 5-0, and no groups; then how idempotent producers are remembered.
  const std::string stream = std::string("\0\0\5\0\0\0\0\0\0\0", 10) + length(100) + length(100);
  const std::string counts = length(0) + length(0);
  EXPECT_EQ(machine.run({"RESTORE", "x", "0", sealed(27, stream + length(0) + counts, 14)}),
            Reply::ok());
  EXPECT_EQ(run({"XADD", "x", "5-*", "a", "b"}), R"("5-1")");
  const std::string producer = length(1) + text("p") + length(0);
  EXPECT_EQ(
      machine.run({"RESTORE", "y", "0", sealed(26, stream + producer + counts, 14)}).text(),
      "ERR the value cannot be restored: the stream remembers ids of idempotent producers (IDMP)");
}

TEST_F(CurrentServers, ScriptsAndLibrariesFindServerFromItsLevelOn) {
  const Argv script{"EVAL", "return server.call('incr', 'n')", "0"};
  const Argv listing{"EVAL", "return rawget(_G, 'ser' .. 'ver') == redis", "0"};
  const Argv check{"EVAL", "return redis.acl_check_cmd('httl', 'h', 'fields', 1, 'f')", "0"};
  const Argv library{"FUNCTION", "LOAD",
                     "#!lua name=l\nserver.register_function('f', function() return "
                     "server.call('incr', 'n') end)"};
  for (const Argv& argv : {script, check, library}) EXPECT_TRUE(machine.run(argv).is_error());
  EXPECT_EQ(run(listing), "nil");
  machine.upgrade();
  EXPECT_EQ(run(script), ":1");
  EXPECT_EQ(run(listing), ":1");
  EXPECT_EQ(run(check), ":1");
  EXPECT_EQ(run(library), R"("l")");
  EXPECT_EQ(run({"FCALL", "f", "0"}), ":2");
}

TEST_F(CurrentServers, FunctionRestoreTakesTheirVersionsFromItsLevelOn) {
  const std::string code = "#!lua name=l\nredis.register_function('f', function() return 1 end)";
  const Argv restore{"FUNCTION", "RESTORE", sealed(static_cast<char>(245), text(code), 80)};
  EXPECT_TRUE(machine.run(restore).is_error());
  machine.upgrade();
  EXPECT_EQ(machine.run(restore), Reply::ok());
}

TEST_F(CurrentServers, MsetexSetsAllKeysOrNone) {
  machine.upgrade();
  EXPECT_EQ(run({"MSETEX", "2", "a", "1", "b", "2", "NX", "PX", "50"}), ":1");
  EXPECT_EQ(run({"MSETEX", "2", "c", "3", "b", "3", "NX"}), ":0");
  EXPECT_EQ(run({"MSETEX", "2", "a", "3", "c", "3", "XX"}), ":0");
  EXPECT_EQ(run({"MSETEX", "2", "a", "3", "c"}), R"(-"ERR wrong number of key-value pairs")");
  EXPECT_EQ(run({"MGET", "a", "b", "c"}), R"(["1", "2", nil])");
  EXPECT_EQ(run({"MSETEX", "2", "a", "4", "c", "4", "KEEPTTL"}), ":1");
  machine.tick(51);
  EXPECT_EQ(run({"MGET", "a", "b", "c"}), R"([nil, nil, "4"])");
  const Argv call{"MSETEX", "2", "a", "1", "b", "2", "EX", "5"};
  EXPECT_EQ(key_positions(*find_command("msetex"), call), (std::vector<std::size_t>{2, 4}));
}

TEST_F(CurrentServers, DelifeqDeletesOnlyTheGivenValue) {
  run({"SET", "lock", "mine"});
  EXPECT_EQ(machine.state().feature_gated(encode_command({"DELIFEQ", "lock", "mine"})), "delifeq");
  machine.upgrade();
  EXPECT_EQ(run({"DELIFEQ", "lock", "yours"}), ":0");
  EXPECT_EQ(run({"DELIFEQ", "lock", "mine"}), ":1");
  EXPECT_EQ(run({"EXISTS", "lock"}), ":0");
}

}  // namespace kv_current_servers_test
}  // namespace
}  // namespace synchrodb::testing
