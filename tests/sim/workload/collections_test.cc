// The workloads on collections and channels, and their checker.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sim/run/run.h"
#include "sim/workload/collections/replay.h"
#include "tests/sim/support/plans.h"

namespace synchrodb::sim {
namespace {
namespace collections_test {

using ::testing::HasSubstr;
using ::testing::Optional;

class SharedCollections : public ::testing::TestWithParam<std::string> {};

TEST_P(SharedCollections, AgreeWithTheModelWhileLeadersDie) {
  for (std::uint64_t key = 0; key < 6; ++key) {
    const RunResult result = run(with_troubled_leaders(plan_of(GetParam()), key));
    EXPECT_EQ(result.verdict, Verdict::kOk) << result.violated << ": " << result.detail;
    EXPECT_GT(result.ok, 500U);
  }
}

TEST_P(SharedCollections, ShowWhatAClusterForgot) {
  EXPECT_EQ(run(with_forgetful_disks(plan_of(GetParam()))).violated, "wrong-answer");
}

INSTANTIATE_TEST_SUITE_P(Workloads, SharedCollections,
                         ::testing::Values("hashes", "lists", "sets", "sorted-sets", "bitmaps",
                                           "hyperloglogs", "geo", "stream-commands", "pubsub"));

// An element is in the list from index 3 to index 6.
std::vector<PlacedWrite> push_and_pop() {
  return {{Index{3}, {{"RPUSH", "k", "a"}}, "1 "}, {Index{7}, {{"LPOP", "k", "1"}}, "a "}};
}

std::optional<std::string> seen_empty(std::uint64_t from, std::uint64_t to) {
  return replay(push_and_pop(), {{Index{from}, Index{to}, {"LLEN", "k"}, "0 "}});
}

TEST(Replay, AReadSeesTheWritesUpToItsIndex) {
  EXPECT_EQ(seen_empty(2, 2), std::nullopt);
  EXPECT_THAT(seen_empty(3, 3), Optional(HasSubstr("LLEN k at index 3 returned [ 0 ]")));
  EXPECT_EQ(seen_empty(7, 7), std::nullopt);
}

TEST(Replay, OneStateOfAnIntervalIsEnough) {
  EXPECT_EQ(seen_empty(2, 6), std::nullopt);
  EXPECT_EQ(seen_empty(3, 7), std::nullopt);
  EXPECT_NE(seen_empty(3, 6), std::nullopt);
}

TEST(Replay, AnElementIsPoppedOnce) {
  std::vector<PlacedWrite> writes = push_and_pop();
  writes.push_back({Index{8}, {{"BLPOP", "k", "1"}}, "k a "});
  EXPECT_THAT(replay(writes, {}), Optional(HasSubstr("lead to [ nil ]")));
}

std::optional<std::string> popped(const std::string& reply, const std::string& left) {
  return replay({{Index{1}, {{"SADD", "k", "a", "b", "c"}}, "3 "},
                 {Index{2}, {{"SCARD", "k"}, {"SPOP", "k", "2"}}, "3 " + reply}},
                {{Index{2}, Index{2}, {"SMEMBERS", "k"}, left}});
}

TEST(Replay, SpopTakesAnyMembersButJustThose) {
  EXPECT_EQ(popped("a b ", "c "), std::nullopt);
  EXPECT_EQ(popped("c a ", "b "), std::nullopt);
  EXPECT_THAT(popped("a b ", "a "), Optional(HasSubstr("lead to [ c ]")));
  for (const char* wrong : {"a a ", "a d ", "a "}) {
    EXPECT_THAT(popped(wrong, "c "), Optional(HasSubstr("any 2 of: a b c"))) << wrong;
  }
}

TEST(Replay, BytesOfABitmapArePrintable) {
  EXPECT_THAT(
      replay({{Index{1}, {{"SETBIT", "k", "0", "1"}}, "0 "}},
             {{Index{1}, Index{1}, {"GET", "k"}, flatten(Reply::bulk(" "))}}),
      Optional(HasSubstr("returned [ \\x20 ], but the writes before it lead to [ \\x80 ]")));
}

}  // namespace collections_test
}  // namespace
}  // namespace synchrodb::sim
