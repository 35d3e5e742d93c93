// Long work pauses now and then, and comes to the same.
#include <gtest/gtest.h>

#include <string>

#include "engine/base/work_budget.h"
#include "engine/keyspace/change_history.h"
#include "tests/engine/support/kv_support.h"

namespace synchrodb::testing {
namespace {
namespace kv_turns_test {

constexpr std::size_t kMany = 50'000;

class Pauses final : public WorkBudget {
 public:
  std::size_t count = 0;
  bool slow = false;

 private:
  void yield() override { ++count; }
  bool time_slice_is_over() override { return slow; }
};

// Applies everything to two machines, one of which takes turns.
class TwoMachines {
 public:
  Machine alone;
  StateMachine sharing;
  Pauses pauses;

  // How often it paused.
  std::size_t run(const Argv& argv) {
    alone.run(argv);
    return follow();
  }
  std::size_t tick(std::int64_t ms) {
    alone.tick(ms);
    return follow();
  }
  std::size_t read(const Argv& argv) {
    pauses.count = 0;
    bool due = false;
    const Reply reply = sharing.read_encoded(encode_command(argv), sharing.stamp(), due, &pauses);
    EXPECT_EQ(reply, alone.read(argv));
    return pauses.count;
  }

 private:
  std::size_t follow() {
    pauses.count = 0;
    sharing.apply(*alone.log().back(), &pauses);
    EXPECT_EQ(sharing.digest(), alone.state().digest());
    return pauses.count;
  }
};

Argv of_many(const std::string& name, const Argv& behind_each = {}) {
  Argv argv{name};
  for (std::size_t i = 0; i < kMany; ++i) {
    argv.push_back(std::to_string(i));
    argv.insert(argv.end(), behind_each.begin(), behind_each.end());
  }
  return argv;
}

TEST(KvTurns, ACommandOfManyKeysPauses) {
  TwoMachines machines;
  EXPECT_EQ(machines.run({"SET", "one", "1"}), 0);
  EXPECT_GE(machines.run(of_many("MSET", {"x"})), 5);
  EXPECT_GE(machines.read({"KEYS", "*"}), 5);
  EXPECT_GE(machines.read(of_many("MGET")), 5);
  EXPECT_GE(machines.run(of_many("DEL")), 5);
}

TEST(KvTurns, ASlowMachinePausesMoreOftenWithTheSameResult) {
  TwoMachines fast;
  TwoMachines slow;
  slow.pauses.slow = true;
  for (const Argv& command : {of_many("MSET", {"x"}), of_many("RPUSH"), of_many("DEL")}) {
    const std::size_t usual = fast.run(command);
    EXPECT_GE(slow.run(command), 8 * usual) << command[0];
  }
  const std::size_t usual = fast.read(of_many("MGET"));
  EXPECT_GE(slow.read(of_many("MGET")), 8 * usual);
  EXPECT_GT(usual, 0);
}

TEST(KvTurns, LargeValuesCountAsMany) {
  TwoMachines machines;
  const std::string large(std::size_t{5} << 20, 'x');
  EXPECT_GE(machines.run({"MSET", "a", large, "b", large, "c", large}), 3);
  EXPECT_GE(machines.read({"MGET", "a", "b", "c"}), 3);
}

TEST(KvTurns, WhatIsToldOfManyChangesPausesToo) {
  TwoMachines silent;
  TwoMachines told;
  ChangeHistory history(std::size_t{64} << 20);
  history.set_readers(1);
  told.sharing.listen(&history);
  const Argv command = of_many("MSET", {"x"});
  EXPECT_GE(told.run(command), silent.run(command) + 5);
}

// Each entry removes a bounded number of expired keys; a batch of entries is one turn otherwise.
TEST(KvTurns, ManyEntriesThatRemoveExpiredKeysPause) {
  TwoMachines machines;
  machines.run(of_many("MSET", {"x"}));
  for (std::size_t i = 0; i < kMany; ++i) machines.run({"PEXPIRE", std::to_string(i), "5"});
  std::size_t pauses = machines.tick(10);
  while (machines.alone.state().key_count() > 0) pauses += machines.tick(0);
  EXPECT_GE(pauses, 5);
}

}  // namespace kv_turns_test
}  // namespace
}  // namespace synchrodb::testing
