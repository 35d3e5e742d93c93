// Limited copies in whole simulated clusters, by counts that no machine changes.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "consensus/options.h"
#include "sim/run/run.h"
#include "tests/sim/support/plans.h"

namespace synchrodb::sim {
namespace {
namespace placement_test {

constexpr std::uint64_t kDataGroups = 12;

Plan three_copies(std::uint32_t nodes) {
  Plan plan = plan_of("register");
  plan.nodes = nodes;
  plan.workload.keys = 4'000;
  plan.workload.mix = {{"write", 1}};
  plan.workload.milli_rate = 400'000;
  plan.options = {{"groups", kDataGroups + 1},
                  {"copies", 3},
                  {"founded-split", 1},
                  {"clients-begin-ms", 6'000}};
  return plan;
}

// What the machines have at the end of the faults.
struct Held {
  std::vector<std::uint64_t> keys;  // by machine, as is the next
  std::vector<int> replicas;
  std::set<std::string> distinct_keys;
  int drops = 0;
};

Held run_and_count(const Plan& plan) {
  Held held;
  RunOptions options;
  options.trace_lines = [&held](const TraceLine& line) {
    held.drops += std::string_view(line.event) == "dropped" ? 1 : 0;
  };
  Invariant& count = options.invariants.emplace_back();
  count.when.at = {plan.faulty_time - milliseconds(1)};
  count.check = [&held](const WorldView& view) -> std::optional<Violation> {
    for (std::uint32_t i = 0; i < view.size(); ++i) {
      const std::vector<std::string> keys = view.keys(i);
      held.keys.push_back(keys.size());
      held.distinct_keys.insert(keys.begin(), keys.end());
      int& replicas = held.replicas.emplace_back();
      for (GroupId id{2}; id.value <= view.groups(); id = id.next())
        replicas += view.node(i, id).last ? 1 : 0;
    }
    return std::nullopt;
  };
  const RunResult result = run(plan, options);
  EXPECT_EQ(result.verdict, Verdict::kOk) << result.violated << ": " << result.detail;
  return held;
}

double share(std::uint64_t keys, const Held& held) {
  return static_cast<double>(keys) / static_cast<double>(held.distinct_keys.size());
}

TEST(LimitedCopies, MoreNodesHoldLessEachAndAWriteIsAppliedThreeTimes) {
  for (const auto& [nodes, most] : {std::pair(6U, 0.53), std::pair(9U, 0.36)}) {
    const Held held = run_and_count(three_copies(nodes));
    std::uint64_t all = 0;
    for (const std::uint64_t keys : held.keys) all += keys;
    std::printf("%u nodes: the fullest has %.3f of %zu keys, each is held %.2f times\n", nodes,
                share(std::ranges::max(held.keys), held), held.distinct_keys.size(),
                share(all, held));
    ASSERT_GT(held.distinct_keys.size(), 1'000U);
    EXPECT_LE(share(std::ranges::max(held.keys), held), most);
    EXPECT_NEAR(share(all, held), 3, 0.1);
    EXPECT_EQ(held.drops, 0);
  }
}

TEST(LimitedCopies, ASeventhNodeGetsItsShareAndNothingElseMoves) {
  Plan plan = three_copies(6);
  plan.workload.milli_rate = 50'000;
  plan.faults = {fault("membership-change", seconds(7))};
  plan.faults[0].parameters["kind"] = 1;
  plan.options["membership"] = static_cast<std::int64_t>(MembershipMode::kSingleServer);
  const Held held = run_and_count(plan);
  EXPECT_EQ(std::ranges::min(std::span(held.replicas).first(6)), 5);
  EXPECT_EQ(std::max(held.replicas[6], held.replicas[7]), 5);
  EXPECT_EQ(held.drops, 5);
}

TEST(LimitedCopies, TheCopiesOfADeadNodeAreRebuilt) {
  Plan plan = three_copies(6);
  plan.workload.milli_rate = 50'000;
  plan.options["repair-after-ms"] = 2'000;
  plan.faults = {fault("crash", seconds(7))};
  plan.faults[0].nodes = {1};
  plan.faults[0].parameters["down-ms"] = 20'000;
  const Held held = run_and_count(plan);
  int replicas = 0;
  for (const int on_one : held.replicas) replicas += on_one;
  EXPECT_EQ(held.replicas[1], 0);
  EXPECT_EQ(replicas, 3 * static_cast<int>(kDataGroups));
}

}  // namespace placement_test
}  // namespace
}  // namespace synchrodb::sim
