// A scrub finds the damage in a storage's files, and none where a writer or a crash was at work.
#include "engine/storage/file_scrub.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/storage/format.h"
#include "tests/engine/support/storage_model.h"

namespace synchrodb::storage {
namespace {
namespace file_scrub_test {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr GroupId kGroup{2};
constexpr StorageOptions kSmallSegments{.segment_bytes = 16 * kSector,
                                        .fill_ahead_bytes = 4 * kSector};

std::vector<std::string> damaged_names(Disk& disk, const ScrubPace& pace = {}) {
  const ScrubResult found = scrub_files(disk, pace);
  std::vector<std::string> names;
  for (const FileDamage& file : found.value()) names.push_back(file.name);
  return names;
}

// Its log fills several segments with batches of two sectors, and all of them are needed.
class FileScrub : public ::testing::Test {
 protected:
  FileScrub() {
    EXPECT_TRUE(storage_->recover());
    for (std::uint64_t index = 1; index <= 24; ++index) {
      GroupBatch batch{kGroup, {}};
      if (index == 1) batch.batch.hard_state = HardState{Term{1}, NodeId{3}};
      batch.batch.entries.push_back(testing::test_entry(kGroup, Term{1}, Index{index}, 700));
      std::vector<StagedSnapshot> staged;
      EXPECT_TRUE(storage_->write({std::move(batch)}, staged));
    }
    const SnapshotMeta meta = testing::snapshot_meta(Index{1}, Term{1});
    EXPECT_TRUE(testing::save_snapshot(*storage_, kGroup, meta, std::string(3'000, 's')));
  }

  testing::MemoryDisk disk_;
  testing::RandomBuggify buggify_{1, false};
  Observer observer_;
  std::unique_ptr<Storage> storage_ = make_storage(disk_, buggify_, observer_, kSmallSegments);
};

TEST_F(FileScrub, NamesTheFileWhicheverSectorRotsOrIsUnreadable) {
  ASSERT_THAT(damaged_names(disk_), IsEmpty());
  ASSERT_GE(disk_.names().size(), 6U);
  for (const std::string& name : disk_.names()) {
    for (std::uint64_t sector = 0; sector * kSector < disk_.contents(name).size(); ++sector) {
      testing::MemoryDisk rotten = disk_;
      rotten.flip_bit(name, (sector * kSector + 20) * 8);
      EXPECT_THAT(damaged_names(rotten), ElementsAre(name)) << sector;
      testing::MemoryDisk unreadable = disk_;
      unreadable.make_unreadable(name, sector);
      EXPECT_THAT(damaged_names(unreadable), ElementsAre(name)) << sector;
    }
  }
}

TEST_F(FileScrub, NamesAFileThatIsCutShort) {
  for (const std::string& name : disk_.names()) {
    testing::MemoryDisk cut = disk_;
    const std::string bytes = disk_.contents(name);
    cut.set_contents(name, bytes.substr(0, bytes.size() - kSector));
    EXPECT_THAT(damaged_names(cut), ElementsAre(name));
  }
}

// No checksum objects to zeros: only the links between the batches show the loss.
TEST_F(FileScrub, FindsAWriteOfTheLogThatWasLost) {
  const std::string name = segment_name(2);
  const std::string bytes = disk_.contents(name);
  for (std::size_t at = kSector; at < bytes.size(); at += kSector) {
    if (get<SectorHeader>(bytes.data() + at).segment != 2) continue;
    testing::MemoryDisk lossy = disk_;
    lossy.set_contents(name, std::string(bytes).replace(at, kSector, kSector, '\0'));
    EXPECT_THAT(damaged_names(lossy), ElementsAre(name)) << at;
  }
}

TEST_F(FileScrub, FindsThatAFileIsMissing) {
  const std::string first = segment_name(1);
  for (const auto& [missing, named] :
       {std::pair(first, first), {segment_name(2), first}, {"hard-state-b", "hard-state-b"}}) {
    testing::MemoryDisk lacking = disk_;
    lacking.erase(missing);
    EXPECT_THAT(damaged_names(lacking), ElementsAre(named));
  }
}

TEST_F(FileScrub, AReadThatFailsOnceIsNoDamage) {
  disk_.fail_reads(2);
  EXPECT_THAT(damaged_names(disk_), IsEmpty());
}

TEST(FileScrubBesideAWriter, RaisesNoAlarmAlsoAfterCrashes) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    testing::MemoryDisk disk;
    testing::Dice dice(seed);
    testing::StorageDriver driver(disk, seed, kSmallSegments, true);
    const auto work = [&] {
      for (std::uint64_t steps = dice.one_in(4) ? dice.below(20) : 0; steps > 0; --steps)
        ASSERT_TRUE(driver.step());
    };
    for (int life = 0; life < 4; ++life) {
      const auto recovered = driver.open();
      ASSERT_TRUE(recovered);
      driver.before = driver.after = testing::model_of(recovered.value());
      EXPECT_THAT(damaged_names(disk), IsEmpty()) << seed;
      EXPECT_THAT(damaged_names(disk, {.turn_bytes = 3 * kSector, .pause = work}), IsEmpty())
          << seed;
      disk.fail_at(disk.effects() + 1 + dice.below(40), ErrorCode::kIo, true);
      while (driver.step()) {
      }
      disk.crash([&] { return dice.one_in(2); });
      disk.forget_failures();
    }
  }
}

}  // namespace file_scrub_test
}  // namespace
}  // namespace synchrodb::storage
