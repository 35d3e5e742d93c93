// Small worlds, exhaustively. SYNCHRODB_SMALL_WORLD_ENTRIES and …_TIMEOUTS make them larger.
#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <string>

#include "tests/consensus/support/small_world.h"

namespace synchrodb::test {
namespace {
namespace small_world_test {

unsigned number_from(const char* variable, unsigned otherwise) {
  const char* text = std::getenv(variable);
  return text != nullptr ? static_cast<unsigned>(std::strtoul(text, nullptr, 10)) : otherwise;
}

TEST(SmallWorld, NoOrderOfEventsBreaksAnything) {
  SmallWorldShape shape;
  shape.entries = number_from("SYNCHRODB_SMALL_WORLD_ENTRIES", 1);
  shape.timeouts = number_from("SYNCHRODB_SMALL_WORLD_TIMEOUTS", 1);
  const SmallWorldResult result = explore(shape, {});
  std::string story;
  for (const std::string& deed : result.story) story += deed + "\n";
  EXPECT_EQ(result.violation, "") << story;
  std::printf("%llu states, %llu events between them\n",
              static_cast<unsigned long long>(result.states),
              static_cast<unsigned long long>(result.events));
  EXPECT_GT(result.states, 1'000U);
  // The founding configuration, the entry, and what a new leader begins with.
  EXPECT_GE(result.commits, 2U + shape.entries);
}

}  // namespace small_world_test
}  // namespace
}  // namespace synchrodb::test
