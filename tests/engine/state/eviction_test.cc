// Which keys a leader chooses, and what the entry with its choice does.
#include "engine/keyspace/eviction.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace eviction_test {

// Of many small evictions that are not carried out.
std::set<std::string> chosen(Machine& machine, EvictionPolicy policy) {
  std::set<std::string> kinds;
  const auto available = [](std::string_view key) { return !key.starts_with("locked"); };
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    for (const Victim& victim :
         choose_victims(machine.state().keys(), policy, 200, hash_mix(seed, 1), available))
      kinds.emplace(victim.record->key().substr(0, victim.record->key().find(':')));
  }
  return kinds;
}

void run_on(Machine& machine, const std::string& kind, int keys, Argv argv) {
  argv.insert(argv.begin() + 1, "");
  for (int i = 0; i < keys; ++i) {
    argv[1] = kind + ":" + std::to_string(i);
    machine.run(argv);
  }
}

TEST(Eviction, LruTakesWhatWasNotReadEvenUnderOneHashTag) {
  Machine machine;
  machine.state().note_usage(KeyUsage::Measure::kRecency, Instant{} + seconds(1));
  for (const char* kind : {"{t}hot", "hot", "{t}cold"}) run_on(machine, kind, 500, {"SET", "v"});
  machine.state().note_usage(KeyUsage::Measure::kRecency, Instant{} + seconds(2));
  for (const char* kind : {"{t}hot", "hot"}) run_on(machine, kind, 500, {"GET"});
  EXPECT_EQ(chosen(machine, EvictionPolicy::kAllKeysLru), std::set<std::string>{"{t}cold"});
  EXPECT_EQ(chosen(machine, EvictionPolicy::kAllKeysRandom).size(), 3U);
}

TEST(Eviction, LfuPrefersFrequentKeysUntilTheyAreForgotten) {
  Machine machine;
  machine.state().note_usage(KeyUsage::Measure::kFrequency, Instant{} + seconds(1));
  for (int i = 0; i < 3; ++i) run_on(machine, "often", 300, {"INCR"});
  run_on(machine, "once", 300, {"INCR"});
  EXPECT_EQ(chosen(machine, EvictionPolicy::kAllKeysLfu), std::set<std::string>{"once"});
  machine.state().note_usage(KeyUsage::Measure::kFrequency, Instant{} + seconds(3600));
  run_on(machine, "once", 300, {"GET"});
  EXPECT_EQ(chosen(machine, EvictionPolicy::kAllKeysLfu), std::set<std::string>{"often"});
}

TEST(Eviction, VolatilePoliciesFindTheFewKeysWithAnExpiry) {
  Machine machine;
  run_on(machine, "lasting", 5000, {"SET", "v"});
  EXPECT_TRUE(chosen(machine, EvictionPolicy::kVolatileLru).empty());
  run_on(machine, "locked", 3, {"SET", "v", "EX", "1"});
  run_on(machine, "late", 3, {"SET", "v", "EX", "100"});
  for (const auto policy : {EvictionPolicy::kVolatileLru, EvictionPolicy::kVolatileLfu,
                            EvictionPolicy::kVolatileRandom})
    EXPECT_EQ(chosen(machine, policy), std::set<std::string>{"late"});
  run_on(machine, "soon", 3, {"SET", "v", "EX", "10"});
  EXPECT_EQ(chosen(machine, EvictionPolicy::kVolatileTtl), std::set<std::string>{"soon"});
}

TEST(Eviction, SparesAKeyThatWasWrittenSinceItWasChosen) {
  Machine machine;
  machine.upgrade();
  machine.run({"MSET", "a", "1", "b", "1"});
  const std::string version = std::to_string(machine.state().version());
  machine.run({"INCR", "b"});
  const Argv evict{"synchrodb.evict", "0", "a", version, "0", "b", version, "99", "b", "x"};
  Session session;
  EXPECT_TRUE(serve(session, machine, evict).text().starts_with("ERR unknown command"));
  EXPECT_EQ(machine.run(evict), Reply::integer(1));
  EXPECT_EQ(line_of(machine.read({"MGET", "a", "b"})), R"([nil, "2"])");
}

}  // namespace eviction_test
}  // namespace
}  // namespace synchrodb::testing
