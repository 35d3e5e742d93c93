// Clients that keep to keys of their own: a sound cluster answers each like a Redis of its own, and
// one that forgets is found out.
#include "sim/workload/own_keys.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/run/run.h"
#include "sim/workload/reference.h"
#include "tests/sim/support/plans.h"

namespace synchrodb::sim {
namespace {
namespace own_keys_test {

TEST(OwnKeys, AreAnsweredRightlyWhateverHappensToNodesAndLinks) {
  std::set<std::string> marks;
  for (std::uint64_t key = 0; key < 6; ++key) {
    const Plan plan = with_troubled_leaders(plan_of("own-keys"), key);
    ASSERT_TRUE(validate(plan)) << validate(plan).error().message;
    const RunResult result = run(plan);
    EXPECT_EQ(result.verdict, Verdict::kOk) << result.violated << ": " << result.detail;
    EXPECT_GT(result.ok, 500U);
    marks.insert(result.marks.begin(), result.marks.end());
  }
  for (const char* mark : {"a transaction on a client's own keys went through",
                           "a transaction failed because its client had touched what it watched",
                           "a transaction failed because a watched key had expired",
                           "a scan took more than five calls"}) {
    EXPECT_TRUE(marks.contains(mark)) << mark;
  }
}

TEST(OwnKeys, ShowWhatAClusterForgot) {
  const Plan plan = with_forgetful_disks(plan_of("own-keys"));
  ASSERT_TRUE(validate(plan)) << validate(plan).error().message;
  EXPECT_EQ(run(plan).violated, "wrong-answer");
}

TEST(Reference, AnswersWhatRedisDoes) {
  const std::vector<std::pair<std::vector<std::string>, Reply>> talk{
      {{"SET", "a", "05"}, Reply::ok()},
      {{"INCRBY", "a", "2"}, Reply::error("ERR value is not an integer or out of range")},
      {{"SET", "a", "5", "EX", "60"}, Reply::ok()},
      {{"INCRBY", "a", "2"}, Reply::integer(7)},
      {{"TTL", "a"}, Reply::integer(1)},
      {{"SET", "a", "8", "NX"}, Reply::nil()},
      {{"SET", "a", "8", "XX", "KEEPTTL", "GET"}, Reply::bulk("7")},
      {{"RENAME", "a", "b"}, Reply::ok()},
      {{"TTL", "b"}, Reply::integer(1)},
      {{"TTL", "a"}, Reply::integer(-2)},
      {{"MSETNX", "a", "1", "b", "1"}, Reply::integer(0)},
      {{"EXISTS", "a", "b"}, Reply::integer(1)},
      {{"PERSIST", "b"}, Reply::integer(1)},
      {{"PERSIST", "b"}, Reply::integer(0)},
      {{"COPY", "b", "a"}, Reply::integer(1)},
      {{"RENAMENX", "b", "a"}, Reply::integer(0)},
      {{"APPEND", "a", "x"}, Reply::integer(2)},
      {{"GETSET", "a", "y"}, Reply::bulk("8x")},
      {{"GETDEL", "a"}, Reply::bulk("y")},
      {{"MGET", "a", "b"}, Reply::array({Reply::nil(), Reply::bulk("8")})},
      {{"DEL", "a", "b"}, Reply::integer(1)},
  };
  Reference reference;
  for (const auto& [argv, expected] : talk) {
    EXPECT_EQ(reference.execute(argv), expected) << argv.front() << " " << argv[1];
  }
  EXPECT_TRUE(reference.execute({"RENAME", "a", "b"}).is_error());
  EXPECT_TRUE(reference.keys().empty());
}

}  // namespace own_keys_test
}  // namespace
}  // namespace synchrodb::sim
