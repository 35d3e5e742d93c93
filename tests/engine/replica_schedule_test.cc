#include <gtest/gtest.h>

#include "engine/replica/snapshot_schedule.h"

namespace synchrodb {
namespace {

constexpr Instant kStart{1'000};

TEST(SnapshotSchedule, ASmallStateIsSavedWheneverEnoughLogHasCome) {
  SnapshotSchedule schedule({.every_bytes = 1'000, .growth_percent = 25});
  schedule.applied(999, kStart);
  EXPECT_FALSE(schedule.due(kStart));
  schedule.applied(1, kStart);
  EXPECT_TRUE(schedule.due(kStart));
  schedule.begun();
  EXPECT_FALSE(schedule.due(kStart));
  schedule.became_current(3'000);
  schedule.applied(1'000, kStart);
  EXPECT_TRUE(schedule.due(kStart));
}

TEST(SnapshotSchedule, MoreThanFourGroupsShareFourIntervals) {
  for (const auto& [groups, bytes] : {std::pair(1U, 1'000U), {4U, 1'000U}, {40U, 100U}}) {
    SnapshotSchedule schedule({.every_bytes = 1'000});
    schedule.share_among(groups);
    schedule.applied(bytes - 1, Instant{});
    EXPECT_FALSE(schedule.due(Instant{})) << groups;
    schedule.applied(1, Instant{});
    EXPECT_TRUE(schedule.due(Instant{})) << groups;
    schedule.applied(3'999 - bytes, Instant{});
    EXPECT_FALSE(schedule.overdue()) << "a distant follower has as long as with one group";
  }
}

TEST(SnapshotSchedule, ALargeStateWaitsForItsShareOfLog) {
  SnapshotSchedule schedule({.every_bytes = 1'000, .growth_percent = 25});
  schedule.begun();
  schedule.became_current(100'000);
  schedule.applied(24'999, kStart);
  EXPECT_FALSE(schedule.due(kStart));
  schedule.applied(1, kStart);
  EXPECT_TRUE(schedule.due(kStart));
}

TEST(SnapshotSchedule, WaitsForWhoeverReceivesTheLastOneButNotForEver) {
  SnapshotSchedule schedule({.every_bytes = 1'000, .growth_percent = 25});
  schedule.became_current(100'000);
  schedule.applied(99'999, kStart);
  EXPECT_TRUE(schedule.due(kStart));
  EXPECT_FALSE(schedule.overdue());
  schedule.applied(1, kStart);
  EXPECT_TRUE(schedule.overdue());
}

TEST(SnapshotSchedule, WithoutAShareTheSizeIsNoMatter) {
  SnapshotSchedule schedule({.every_bytes = 1'000, .growth_percent = 0});
  schedule.became_current(1ULL << 40);
  schedule.applied(1'000, kStart);
  EXPECT_TRUE(schedule.due(kStart));
}

TEST(SnapshotSchedule, ALargeStateWaitsLongerForQuiet) {
  SnapshotSchedule schedule({.every_bytes = 1'000, .growth_percent = 25, .quiet = seconds(10)});
  schedule.became_current(1 << 30);
  schedule.applied(100 << 20, kStart);
  EXPECT_EQ(schedule.quiet_until(), kStart + seconds(64));
}

TEST(SnapshotSchedule, ASixteenthIsEnoughOnceItIsQuiet) {
  SnapshotSchedule schedule({.every_bytes = 1'600, .growth_percent = 25, .quiet = seconds(300)});
  schedule.applied(100, kStart);
  EXPECT_EQ(schedule.quiet_until(), kNever);
  schedule.applied(1, kStart + seconds(10));
  EXPECT_EQ(schedule.quiet_until(), kStart + seconds(310));
  EXPECT_FALSE(schedule.due(kStart + seconds(309)));
  EXPECT_TRUE(schedule.due(kStart + seconds(310)));
  schedule.put_off(kStart + seconds(310));
  EXPECT_FALSE(schedule.due(kStart + seconds(609)));
  schedule.begun();
  EXPECT_EQ(schedule.quiet_until(), kNever);
}

}  // namespace
}  // namespace synchrodb
