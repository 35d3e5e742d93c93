// What the kernel's answers are worth under the daemons that keep clocks.
#include <gtest/gtest.h>

#include "net/clock/discipline.h"
#include "net/clock/real_clock.h"

namespace synchrodb::net {
namespace {
namespace clock_discipline_test {

timex answer(int status, long maxerror, long esterror, long offset = 0) {
  timex out{};
  out.status = status;
  out.maxerror = maxerror;
  out.esterror = esterror;
  out.offset = offset;
  return out;
}

TEST(ClockDiscipline, ChronyAndNtpdSayHowFarTheClockMayBeOff) {
  const ClockError chrony = judge(TIME_OK, answer(STA_NANO, 12'000, 300));
  EXPECT_TRUE(chrony.synchronised);
  EXPECT_EQ(chrony.bound, milliseconds(12));
  // What the kernel has still to correct comes on top, in the unit that it names.
  EXPECT_EQ(judge(TIME_OK, answer(STA_PLL | STA_NANO, 12'000, 300, -3'000'000)).bound,
            milliseconds(15));
  EXPECT_EQ(judge(TIME_OK, answer(STA_PLL, 12'000, 300, 3'000)).bound, milliseconds(15));
}

TEST(ClockDiscipline, TimesyncdClaimsNoErrorAndIsNotBelieved) {
  // Amid a correction of 0.4 s; long after it, when the kernel has let the error grow; after a
  // step.
  EXPECT_FALSE(judge(TIME_OK, answer(STA_PLL | STA_NANO, 0, 0, 399'000'000)).synchronised);
  EXPECT_FALSE(judge(TIME_OK, answer(STA_PLL | STA_NANO, 40'000, 0)).synchronised);
  EXPECT_FALSE(judge(TIME_OK, answer(STA_NANO, 500, 0)).synchronised);
  EXPECT_GE(judge(TIME_OK, answer(STA_PLL | STA_NANO, 0, 0, 399'000'000)).bound, milliseconds(399));
}

TEST(ClockDiscipline, AnErrorThatOnlyKeepsTheKernelQuietIsNoClaim) {
  EXPECT_FALSE(judge(TIME_OK, answer(0, 500, 16'000'000)).synchronised);
}

TEST(ClockDiscipline, AClockThatNobodyKeepsMakesNoClaim) {
  EXPECT_FALSE(judge(TIME_ERROR, answer(STA_UNSYNC, 16'000'000, 16'000'000)).synchronised);
  EXPECT_FALSE(judge(TIME_OK, answer(STA_UNSYNC, 12'000, 300)).synchronised);
  EXPECT_FALSE(judge(-1, answer(0, 12'000, 300)).synchronised);
}

TEST(RealClock, ItsIntervalContainsWhatItReads) {
  RealClock clock;
  const WallInterval before = clock.wall_now();
  clock.set_wall_offset(seconds(3600));
  const WallInterval after = clock.wall_now();
  EXPECT_LE(before.earliest, before.latest);
  EXPECT_GE(after.earliest - before.earliest, seconds(3599));
}

}  // namespace clock_discipline_test
}  // namespace
}  // namespace synchrodb::net
