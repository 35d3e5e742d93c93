// Commands cost what their job needs, whatever the size of the keys. Each test compares CPU times
// in one process, with room for noise: a cost that grows with the keys exceeds it many times over.
#include <gtest/gtest.h>

#include <algorithm>
#include <ctime>
#include <string>
#include <vector>

#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_costs_test {

constexpr double kRoom = 6;

class Costs : public ::testing::Test {
 protected:
  void SetUp() override { machine_.upgrade(); }

  // The least of some rounds.
  double cost_of(const Argv& command, int times) {
    std::clock_t least = 0;
    for (int round = 0; round < 5; ++round) {
      const std::clock_t began = std::clock();
      for (int i = 0; i < times; ++i) EXPECT_FALSE(machine_.run(command).is_error());
      const std::clock_t took = std::clock() - began;
      least = round == 0 ? took : std::min(least, took);
    }
    return static_cast<double>(least);
  }

  // With the numbers from `first` on as its last words.
  void run_with(Argv command, int first, int count, const std::string& prefix = "") {
    for (int i = first; i < first + count; ++i) command.push_back(prefix + std::to_string(i));
    ASSERT_FALSE(machine_.run(command).is_error());
  }

  void expect_same_cost_in_script(const std::string& calls) {
    EXPECT_LT(cost_of({"EVAL", calls, "1", "large"}, 200),
              kRoom * cost_of({"EVAL", calls, "1", "small"}, 200))
        << calls;
  }

  Machine machine_;
};

TEST_F(Costs, AScriptDoesNotCopyALongString) {
  machine_.run({"SET", "small", std::string(100, 'x')});
  machine_.run({"SET", "large", std::string(4 << 20, 'x')});
  expect_same_cost_in_script(
      "redis.call('setbit', KEYS[1], 9, 1) redis.call('append', KEYS[1], 1)");
  expect_same_cost_in_script("redis.call('expire', KEYS[1], 100)");
}

TEST_F(Costs, AScriptDoesNotCopyTheEndsOfAList) {
  run_with({"RPUSH", "small"}, 0, 3, std::string(300, 'x'));
  run_with({"RPUSH", "large"}, 0, 3000, std::string(300, 'x'));
  expect_same_cost_in_script("redis.call('rpoplpush', KEYS[1], KEYS[1])");
}

TEST_F(Costs, AScriptDoesNotCopyTheEndsOfAStream) {
  const std::string value(300, 'x');
  machine_.run({"XADD", "small", "*", "f", value});
  for (int i = 0; i < 3000; ++i) machine_.run({"XADD", "large", "*", "f", value});
  expect_same_cost_in_script(
      "redis.call('xadd', KEYS[1], 'maxlen', redis.call('xlen', KEYS[1]), '*', 'f', '" + value +
      "')");
}

TEST_F(Costs, ADifferenceWithManySmallSetsIsLinear) {
  run_with({"SADD", "all"}, 0, 20'000, "m");
  run_with({"SADD", "one"}, 0, 2'000, "m");
  Argv keys{"all"};
  for (int i = 0; i < 1000; ++i) {
    keys.push_back("few" + std::to_string(i));
    run_with({"SADD", keys.back()}, 2 * i, 2, "m");
  }
  for (Argv many : {Argv{"SDIFFSTORE", "to"}, Argv{"ZDIFFSTORE", "to", "1001"}}) {
    Argv two = many;
    if (two.size() == 3) two[2] = "2";
    two.insert(two.end(), {"all", "one"});
    many.insert(many.end(), keys.begin(), keys.end());
    EXPECT_LT(cost_of(many, 1), kRoom * cost_of(two, 1)) << many[0];
    machine_.run(two);
    const Reply expected = machine_.read({"DUMP", "to"});
    EXPECT_EQ(machine_.run(many), Reply::integer(18'000));
    EXPECT_EQ(machine_.read({"DUMP", "to"}), expected);
  }
}

TEST_F(Costs, PackedIntegersAreCombinedAsQuicklyAsLargeSets) {
  for (const char* key : {"a", "b"}) {
    run_with({"SADD", key}, 0, 500);
    run_with({"SADD", std::string("large ") + key}, 0, 500, "m");
  }
  for (const char* command : {"SINTERSTORE", "SUNIONSTORE"}) {
    EXPECT_LT(cost_of({command, "to", "a", "b"}, 20),
              kRoom * cost_of({command, "large to", "large a", "large b"}, 20));
    EXPECT_EQ(machine_.read({"DUMP", "to"}), machine_.read({"DUMP", "a"}));
  }
}

TEST_F(Costs, APageWithoutSortingDoesNotReadTheWholeList) {
  run_with({"RPUSH", "small"}, 0, 20);
  run_with({"RPUSH", "large"}, 0, 20'000);
  const auto page = [](const char* key) {
    return Argv{"SORT", key, "BY", "nosort", "DESC", "LIMIT", "5", "2"};
  };
  EXPECT_LT(cost_of(page("large"), 200), kRoom * cost_of(page("small"), 200));
  EXPECT_EQ(machine_.run(page("large")),
            Reply::array(replies_of(Reply::bulk("19994"), Reply::bulk("19993"))));
}

TEST_F(Costs, AddingToAHyperLogLogDoesNotDecodeIt) {
  run_with({"PFADD", "counted"}, 0, 20'000);
  EXPECT_LT(cost_of({"PFADD", "counted", "7"}, 2000), kRoom * cost_of({"SET", "k", "7"}, 2000));
}

TEST_F(Costs, EmptyingAPackedListFromItsTailIsLinear) {
  Argv fill{"RPUSH", "filled"};
  fill.resize(4000, "x");
  machine_.run(fill);
  const auto cost_after_copy = [&](const std::string& call) {
    return cost_of(
        {"EVAL", "redis.call('copy', 'filled', 'l', 'replace') redis.call(" + call + ")", "0"}, 10);
  };
  const double read = cost_after_copy("'lrange', 'l', 0, -1");
  for (const char* call : {"'rpop', 'l', 3990", "'ltrim', 'l', 0, 0", "'lrem', 'l', 0, 'x'"}) {
    EXPECT_LT(cost_after_copy(call), kRoom * read) << call;
  }
}

TEST_F(Costs, FindingABitIsAsQuickAsCountingThem) {
  machine_.run({"SETBIT", "bits", "8000005", "1"});
  EXPECT_EQ(machine_.run({"BITPOS", "bits", "1"}), Reply::integer(8'000'005));
  EXPECT_LT(cost_of({"BITPOS", "bits", "1"}, 50), 3 * cost_of({"BITCOUNT", "bits"}, 50));
}

TEST_F(Costs, AnIntersectionEndsAtItsLimit) {
  for (int i = 0; i < 9000; ++i) {
    machine_.run({"ZADD", i < 200 ? "small" : "large", "1", std::to_string(i)});
  }
  EXPECT_LT(cost_of({"ZINTERCARD", "2", "large", "large", "LIMIT", "5"}, 500),
            kRoom * cost_of({"ZINTERCARD", "2", "small", "small", "LIMIT", "5"}, 500));
}

}  // namespace kv_costs_test
}  // namespace
}  // namespace synchrodb::testing
