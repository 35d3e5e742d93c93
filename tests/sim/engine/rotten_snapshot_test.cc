#include <gtest/gtest.h>

#include "sim/run/run.h"
#include "tests/sim/support/plans.h"

namespace synchrodb::sim {
namespace {
namespace rotten_snapshot_test {

// n2 is gone and n3 needs n1's snapshot, so nothing commits that would make a newer one due.
TEST(RottenSnapshot, IsMadeAgainAtTheSameIndex) {
  Plan plan = plan_of("kv");
  plan.options["compaction-tail"] = 0;
  const auto strike = [&plan](std::uint32_t node, const char* name, Duration at,
                              Duration lasting = {}) {
    plan.faults.emplace_back(fault(name, at, lasting)).nodes = {node};
  };
  strike(2, "partition-isolate-one", seconds(2), seconds(7));
  strike(0, "leadership-transfer", seconds(5));
  strike(1, "partition-isolate-one", seconds(6), seconds(8));
  strike(0, "snapshot-now", seconds(8));
  strike(0, "bit-rot", milliseconds(8'500));
  plan.faults.back().parameters["only-snapshots"] = 1;

  bool installed = false;
  RunOptions options;
  options.trace_lines = [&](const TraceLine& line) {
    installed |=
        std::string_view(line.event) == "snapshot-installed" && line.time_ns < plan.faulty_time.ns;
  };
  const RunResult result = run(plan, options);
  EXPECT_EQ(result.verdict, Verdict::kOk) << result.detail;
  EXPECT_GT(result.faults.at("bit-rot").effective, 0U);
  EXPECT_TRUE(installed);
}

}  // namespace rotten_snapshot_test
}  // namespace
}  // namespace synchrodb::sim
