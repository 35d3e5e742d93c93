#include <gtest/gtest.h>

#include <vector>

#include "engine/replica/snapshots/snapshot_schedule.h"

namespace synchrodb {
namespace {
namespace replica_schedule_test {

constexpr Instant kStart{1'000};

TEST(SnapshotSchedule, ASmallStateIsSavedWheneverEnoughLogHasCome) {
  LogTotals node;
  SnapshotSchedule schedule({.every_bytes = 1'000, .growth_percent = 25}, node);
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

TEST(SnapshotSchedule, GroupsGetEqualPartsOnceTheirLogsAddUpToFourIntervals) {
  LogTotals node;
  std::vector<SnapshotSchedule> groups;
  groups.reserve(40);
  for (int i = 0; i < 40; ++i) groups.emplace_back(SnapshotPolicy{.every_bytes = 1'000}, node);
  for (std::size_t i = 0; i < 4; ++i) groups[i].applied(950, Instant{});
  groups[4].applied(99, Instant{});
  groups[5].applied(100, Instant{});
  EXPECT_FALSE(groups[0].due(Instant{}));

  groups[0].applied(1, Instant{});
  EXPECT_TRUE(groups[0].due(Instant{}));
  EXPECT_FALSE(groups[0].overdue()) << "a distant follower has as long as with one group";
  EXPECT_FALSE(groups[4].due(Instant{}));
  EXPECT_TRUE(groups[5].due(Instant{}));
  EXPECT_NE(groups[4].quiet_until(), kNever);

  groups[0].begun();
  EXPECT_FALSE(groups[5].due(Instant{}));
}

TEST(SnapshotSchedule, ALargeStateWaitsForItsShareOfLog) {
  LogTotals node;
  SnapshotSchedule schedule({.every_bytes = 1'000, .growth_percent = 25}, node);
  schedule.begun();
  schedule.became_current(100'000);
  schedule.applied(24'999, kStart);
  EXPECT_FALSE(schedule.due(kStart));
  schedule.applied(1, kStart);
  EXPECT_TRUE(schedule.due(kStart));
}

TEST(SnapshotSchedule, WaitsForWhoeverReceivesTheLastOneButNotForEver) {
  LogTotals node;
  SnapshotSchedule schedule({.every_bytes = 1'000, .growth_percent = 25}, node);
  schedule.became_current(100'000);
  schedule.applied(99'999, kStart);
  EXPECT_TRUE(schedule.due(kStart));
  EXPECT_FALSE(schedule.overdue());
  schedule.applied(1, kStart);
  EXPECT_TRUE(schedule.overdue());
}

TEST(SnapshotSchedule, WithoutAShareTheSizeIsNoMatter) {
  LogTotals node;
  SnapshotSchedule schedule({.every_bytes = 1'000, .growth_percent = 0}, node);
  schedule.became_current(1ULL << 40);
  schedule.applied(1'000, kStart);
  EXPECT_TRUE(schedule.due(kStart));
}

TEST(SnapshotSchedule, ALargeStateWaitsLongerForQuiet) {
  LogTotals node;
  SnapshotSchedule schedule({.every_bytes = 1'000, .growth_percent = 25, .quiet = seconds(10)},
                            node);
  schedule.became_current(1 << 30);
  schedule.applied(100 << 20, kStart);
  EXPECT_EQ(schedule.quiet_until(), kStart + seconds(64));
}

TEST(SnapshotSchedule, ASixteenthIsEnoughOnceItIsQuiet) {
  LogTotals node;
  SnapshotSchedule schedule({.every_bytes = 1'600, .growth_percent = 25, .quiet = seconds(300)},
                            node);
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

}  // namespace replica_schedule_test
}  // namespace
}  // namespace synchrodb
