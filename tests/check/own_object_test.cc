// Objects that the caller defines go through the same search as the built-in ones.
#include "sim/check/own_object.h"

#include <gtest/gtest.h>

namespace synchrodb::check::testing {
namespace {
namespace own_object_test {

// A number that is taken and added to. An operation adds its kind and is told the sum: in its upper
// half, 0 for an operation that was never answered.
class Adder final : public Transitions {
 public:
  static constexpr State kAnswer = State{1} << 32;

  bool apply(State operation, State state, State* next) override {
    *next = state + operation % kAnswer;
    return operation < kAnswer || operation / kAnswer == *next;
  }
  std::size_t memory_bytes() const override { return 0; }
};

constexpr State adds(State amount, State told = 0) {
  return told * Adder::kAnswer + amount;
}

OwnJudgement judge(const std::vector<OwnOperation>& operations, const Limits& limits = {},
                   std::optional<State> must_end_elsewhere = {}) {
  Adder adder;
  return check_own_object(operations, adder, 0, limits, must_end_elsewhere);
}

TEST(OwnObject, AnOrderIsFoundForConcurrentOperations) {
  const OwnJudgement judgement = judge({{0, 3, adds(1, 3)}, {1, 2, adds(2, 2)}});
  EXPECT_EQ(judgement.verdict, Verdict::kValid);
  EXPECT_EQ(judgement.order, (std::vector<std::size_t>{1, 0}));
}

TEST(OwnObject, WhatWasOverComesFirst) {
  EXPECT_EQ(judge({{0, 1, adds(1, 3)}, {2, 3, adds(2, 2)}}).verdict, Verdict::kInvalid);
}

TEST(OwnObject, AnUnansweredOperationMayHaveHappenedLater) {
  EXPECT_EQ(judge({{0, kNeverCompleted, adds(4)}, {1, 2, adds(1, 1)}, {3, 4, adds(1, 6)}}).verdict,
            Verdict::kValid);
  EXPECT_EQ(judge({{0, kNeverCompleted, adds(4)}, {1, 2, adds(1, 1)}, {3, 4, adds(1, 10)}}).verdict,
            Verdict::kInvalid);
}

TEST(OwnObject, TheLastStateMayBeRefused) {
  const std::vector<OwnOperation> operations{{0, 1, adds(1, 1)}};
  EXPECT_EQ(judge(operations, {}, State{1}).verdict, Verdict::kInvalid);
  EXPECT_EQ(judge(operations, {}, State{2}).verdict, Verdict::kValid);
}

TEST(OwnObject, LimitsEndInUnknown) {
  std::vector<OwnOperation> operations;
  for (std::uint32_t i = 0; i < 20; ++i) {
    operations.push_back({i, 20 + i, adds(State{1} << i)});
  }
  operations.push_back({40, 41, adds(1, 7)});
  const OwnJudgement judgement = judge(operations, Limits{1'000, std::size_t{1} << 30});
  EXPECT_EQ(judgement.verdict, Verdict::kUnknown);
  EXPECT_STREQ(judgement.exhausted, "steps");
}

}  // namespace own_object_test
}  // namespace
}  // namespace synchrodb::check::testing
