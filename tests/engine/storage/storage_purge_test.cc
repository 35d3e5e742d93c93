// A purge takes a dropped group's entries off the disk, and keeps those of the others.
#include <gtest/gtest.h>

#include <array>

#include "engine/env/knob.h"
#include "tests/engine/support/storage_model.h"

namespace synchrodb {
namespace {
namespace storage_purge_test {

constexpr GroupId kDropped{2};
constexpr std::array kKept{GroupId{1}, GroupId{3}, GroupId{4}};
constexpr std::uint64_t kEntries = 30;

class StoragePurge : public ::testing::Test {
 protected:
  StoragePurge() {
    options_.segment_bytes = 16 * 512;
    open();
    for (std::uint64_t index = 1; index <= kEntries; ++index) {
      append(kDropped, index, 300);
      for (const GroupId group : kKept) append(group, index, 100);
    }
    GroupBatch drop{kDropped, {}};
    drop.batch.hard_state = HardState{Term{1}, {}, Term{1}, Index{kEntries}};
    drop.batch.drop = true;
    write(std::move(drop));
  }

  std::map<GroupId, DurableState> open() {
    storage_ = make_storage(disk_, buggify_, observer_, options_);
    return storage_->recover().value();
  }
  void write(GroupBatch batch) {
    std::vector<StagedSnapshot> staged;
    EXPECT_TRUE(storage_->write({std::move(batch)}, staged));
  }
  void append(GroupId group, std::uint64_t index, std::size_t bytes) {
    GroupBatch batch{group, {}};
    batch.batch.entries.push_back(testing::test_entry(group, Term{1}, Index{index}, bytes));
    write(std::move(batch));
  }
  // False: the disk has failed.
  bool finish_purge() {
    while (storage_->can_purge()) {
      if (!storage_->purge()) return false;
    }
    return true;
  }
  // An entry may lie in two sectors, and then one of its ends is whole.
  bool has_dropped_entries() const {
    for (const std::string& name : disk_.names()) {
      const std::string bytes = disk_.contents(name);
      for (std::uint64_t index = 1; index <= kEntries; ++index) {
        const EntryRef entry = testing::test_entry(kDropped, Term{1}, Index{index}, 300);
        const std::string_view payload = entry->payload();
        if (bytes.contains(payload.substr(0, 64)) || bytes.contains(payload.substr(236)))
          return true;
      }
    }
    return false;
  }
  void expect_the_others_whole() {
    std::map<GroupId, DurableState> groups = open();
    EXPECT_TRUE(groups[kDropped].entries.empty());
    for (const GroupId group : kKept) {
      EXPECT_EQ(groups[group].entries.size(), kEntries);
      EXPECT_FALSE(groups[group].fault);
    }
  }

  testing::MemoryDisk disk_;
  testing::RandomBuggify buggify_{1, false};
  Observer observer_;
  StorageOptions options_;
  std::unique_ptr<Storage> storage_;
};

TEST_F(StoragePurge, LeavesNothingOfADroppedGroupAfterAPowerLoss) {
  EXPECT_FALSE(storage_->can_purge());
  ASSERT_TRUE(has_dropped_entries());
  EXPECT_TRUE(storage_->begin_purge().empty());
  ASSERT_TRUE(finish_purge());
  disk_.crash([] { return false; });
  EXPECT_FALSE(has_dropped_entries());
  expect_the_others_whole();
}

TEST_F(StoragePurge, RemovesTheFilesThatWaitForReuse) {
  for (const GroupId group : kKept) {
    const SnapshotMeta meta = testing::snapshot_meta(Index{kEntries}, Term{1});
    ASSERT_TRUE(testing::save_snapshot(*storage_, group, meta, "state"));
  }
  open();
  ASSERT_TRUE(has_dropped_entries());
  storage_->begin_purge();
  ASSERT_TRUE(finish_purge());
  EXPECT_FALSE(has_dropped_entries());
}

TEST_F(StoragePurge, WaitsForTheSnapshotOfALongLog) {
  const KnobSettings small([](const Knob& knob) {
    return knob.name() == "log-purged-by-copy-bytes" ? knob.lowest() : knob.standard();
  });
  append(kKept[1], kEntries + 1, 20'000);
  EXPECT_EQ(storage_->begin_purge(), std::vector{kKept[1]});
  ASSERT_TRUE(finish_purge());
  EXPECT_TRUE(has_dropped_entries());
  const SnapshotMeta meta = testing::snapshot_meta(Index{kEntries + 1}, Term{1});
  ASSERT_TRUE(testing::save_snapshot(*storage_, kKept[1], meta, "state"));
  ASSERT_TRUE(finish_purge());
  EXPECT_FALSE(has_dropped_entries());
}

TEST_F(StoragePurge, LosesNothingToACrashAtAnyStep) {
  storage_.reset();
  const testing::MemoryDisk before = disk_;
  testing::Dice dice(1);
  bool finished = false;
  for (std::uint64_t step = 1; !finished; ++step) {
    storage_.reset();
    disk_ = before;
    open();
    disk_.fail_at(disk_.effects() + step, ErrorCode::kIo, true);
    storage_->begin_purge();
    finished = finish_purge();
    disk_.forget_failures();
    disk_.crash([&] { return dice.one_in(2); });
    expect_the_others_whole();
    storage_->begin_purge();
    ASSERT_TRUE(finish_purge());
    EXPECT_FALSE(has_dropped_entries()) << step;
  }
}

}  // namespace storage_purge_test
}  // namespace
}  // namespace synchrodb
