// Plans that once failed, by a mistake of the engine or of its judges, as small as they could be
// made.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <string>
#include <vector>

#include "sim/world/run.h"

namespace synchrodb::sim {
namespace {
namespace found_plans_test {

std::vector<std::filesystem::path> found_plans() {
  std::vector<std::filesystem::path> plans;
  for (const auto& file : std::filesystem::directory_iterator(SYNCHRODB_TEST_DATA "/plans")) {
    plans.push_back(file.path());
  }
  std::sort(plans.begin(), plans.end());
  return plans;
}

Plan plan_in(const std::filesystem::path& path) {
  std::ifstream file(path);
  const Result<Plan> plan = read_plan(std::string(std::istreambuf_iterator<char>(file), {}));
  if (!plan) throw std::runtime_error(path.string() + ": " + plan.error().message);
  return plan.value();
}

TEST(FoundPlans, Pass) {
  const std::vector<std::filesystem::path> plans = found_plans();
  ASSERT_FALSE(plans.empty());
  for (const std::filesystem::path& path : plans) {
    const RunResult result = run(plan_in(path));
    EXPECT_EQ(result.verdict, Verdict::kOk) << path << ": " << result.violated << result.detail;
  }
}

// The operator removes living voters beside one whose disk is gone, after the last operations.
TEST(FoundPlans, AQuorumThatIsGivenAwayAtTheVeryEndIsNoViolation) {
  const RunResult result = run(plan_in(SYNCHRODB_TEST_DATA "/quorum-given-away.json"));
  EXPECT_EQ(result.verdict, Verdict::kUnknown) << result.violated << ": " << result.detail;
}

// Whether the partition cuts the link that matters depends on the noise, so several are tried.
bool reaches(const std::string& name, const std::string& mark) {
  Plan plan = plan_in(SYNCHRODB_TEST_DATA "/plans/" + name);
  for (int attempt = 0; attempt < 60; ++attempt, ++plan.noise_key) {
    const RunResult result = run(plan);
    EXPECT_EQ(result.verdict, Verdict::kOk) << plan.noise_key << ": " << result.detail;
    if (std::binary_search(result.marks.begin(), result.marks.end(), mark)) return true;
  }
  return false;
}

TEST(FoundPlans, ACutOffLeaderWithSealedSlotsHandsOver) {
  EXPECT_TRUE(
      reaches("slow-moves-amid-partitions.json", "a cut-off leader with sealed slots handed over"));
}

TEST(FoundPlans, ACutOffLeaderWithUndeliveredDecisionsHandsOver) {
  EXPECT_TRUE(reaches("leaders-cut-off-amid-a-move.json",
                      "a cut-off leader with undelivered decisions handed over"));
}

TEST(FoundPlans, ACutOffLeaderWithLockedSlotsHandsOver) {
  EXPECT_TRUE(reaches("leaders-cut-off-amid-a-transaction.json",
                      "a cut-off leader with locked slots handed over"));
}

}  // namespace found_plans_test
}  // namespace
}  // namespace synchrodb::sim
