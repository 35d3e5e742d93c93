// The parts of the write-ahead log that need no disk.
#include <gtest/gtest.h>

#include "engine/storage/batch_builder.h"
#include "engine/storage/filler.h"
#include "engine/storage/group_log.h"
#include "engine/storage/pinning.h"
#include "engine/storage/segment_scan.h"
#include "tests/engine/support/storage_model.h"

namespace synchrodb {
namespace {
namespace storage_log_parts_test {

using testing::test_entry;

constexpr GroupId kGroup{1};

// Its next entry must not move the log's head back to a segment that is gone: recovery would take
// the missing one for damage.
TEST(GroupLog, ALogThatWasEmptiedPinsNoOldSegment) {
  storage::GroupLog log;
  log.append(test_entry(kGroup, Term{1}, Index{1}, 10));
  log.note_run(Index{1}, 1);
  EXPECT_EQ(log.oldest_segment(), 1U);
  log.trim(Index{1});
  EXPECT_EQ(log.oldest_segment(), std::nullopt);
  log.append(test_entry(kGroup, Term{1}, Index{2}, 10));
  log.note_run(Index{2}, 7);
  EXPECT_EQ(log.oldest_segment(), 7U);
}

TEST(GroupLog, QuietGroupsThatAreTooLargeTogetherAreCopiedInTurns) {
  std::map<GroupId, storage::GroupLog> groups;
  for (GroupId id{1}; id.value <= 5; id = id.next()) {
    groups[id].append(test_entry(id, Term{1}, Index{1}, 10'000));
    groups[id].note_run(Index{1}, 1);
  }
  const std::uint64_t each = groups[GroupId{1}].bytes();
  const auto copy_into = [&](std::uint64_t segment) {
    const std::vector<GroupId> due = groups_that_pin_too_much(groups, segment, each, 2 * each);
    for (const GroupId id : due) groups[id].note_run(Index{1}, segment);
    return due.size();
  };
  EXPECT_EQ(copy_into(40), 0U);
  EXPECT_EQ(copy_into(41), 2U);
  EXPECT_EQ(copy_into(42), 2U);
  EXPECT_EQ(copy_into(43), 1U);
  EXPECT_EQ(copy_into(44), 0U);
}

TEST(BatchBuilder, PausesWhileItMovesToLargerMemory) {
  std::size_t pauses = 0;
  storage::BatchBuilder builder([&] { ++pauses; });
  storage::BatchBuilder unmoved;
  const EntryRef entry = test_entry(kGroup, Term{1}, Index{1}, 1 << 20);
  builder.entry(kGroup, *entry, Term{});
  unmoved.entry(kGroup, *entry, Term{});
  pauses = 0;
  builder.reserve(8 << 20);
  EXPECT_GE(pauses, 16);
  EXPECT_TRUE(builder.seal(1, 1, 1, 0) == unmoved.seal(1, 1, 1, 0));
}

TEST(BatchBuilder, PausesWhileItEncodesAndLeavesNoStaleBytes) {
  std::size_t pauses = 0;
  storage::BatchBuilder used([&] { ++pauses; });
  used.entry(kGroup, *test_entry(kGroup, Term{1}, Index{1}, 1 << 20), Term{});
  EXPECT_GE(pauses, 16);
  for (std::size_t bytes = 0; bytes < 3 * storage::kSector; ++bytes) {
    storage::BatchBuilder fresh;
    used.clear();
    for (storage::BatchBuilder* builder : {&used, &fresh}) {
      builder->entry(kGroup, *test_entry(kGroup, Term{1}, Index{1}, bytes), Term{});
    }
    const std::string_view sealed = used.seal(1, 1, 1, 0);
    ASSERT_EQ(sealed.size(), used.sectors() * storage::kSector) << bytes;
    ASSERT_TRUE(sealed == fresh.seal(1, 1, 1, 0)) << bytes;
  }
}

// In its place filler is what was there before; anywhere else it is a write that went astray.
TEST(StorageFiller, IsOldInItsPlaceAndMisplacedElsewhere) {
  const std::string bytes = storage::filler(5, 2);
  ASSERT_EQ(bytes.size(), 2 * storage::kSector);
  const std::string_view sector = std::string_view(bytes).substr(0, storage::kSector);
  EXPECT_EQ(storage::judge_sector(sector, 1, 5).verdict, storage::SectorVerdict::kOld);
  EXPECT_EQ(storage::judge_sector(sector, 1, 6).verdict, storage::SectorVerdict::kMisplaced);
}

}  // namespace storage_log_parts_test
}  // namespace
}  // namespace synchrodb
