// Which pages of a file stay in the page cache.
#include <fcntl.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "net/disk/cache_advisor.h"
#include "net/disk/directory_disk.h"
#include "net/disk/posix_file.h"
#include "tests/net/support/disk_support.h"

namespace synchrodb::net {
namespace {
namespace disk_cache_advisor_test {

constexpr std::uint64_t kStep = CacheAdvisor::kStep;
constexpr std::uint64_t kSmall = 2'048;
constexpr std::uint64_t kBulk = kStep / 8;

CacheAdvice dropping(std::uint64_t begin, std::uint64_t end) {
  return {.drop = {begin, end}, .read = {}};
}

CacheAdvice reading_from(std::uint64_t begin) {
  return {.drop = {}, .read = {begin, begin + kStep}};
}

// All advice for `bytes` that are appended and synced in batches.
std::vector<CacheAdvice> advice_for(bool new_file, std::uint64_t batch, std::uint64_t bytes) {
  CacheAdvisor advisor(new_file);
  std::vector<CacheAdvice> given;
  for (std::uint64_t at = 0; at < bytes; at += batch) {
    advisor.note_write(at, batch / 2);
    advisor.note_write(at + batch / 2, batch / 2);
    given.push_back(advisor.after_sync());
    given.push_back(advisor.after_sync());  // with nothing written
  }
  std::erase(given, CacheAdvice{});
  return given;
}

TEST(CacheAdvisor, DropsANewFilesBulkWritesOnceForEachStep) {
  EXPECT_EQ(advice_for(true, kBulk, 3 * kStep),
            (std::vector<CacheAdvice>{dropping(0, kStep), dropping(kStep, 2 * kStep)}));
  // The last two writes stay: a received snapshot is read back after each sync.
  EXPECT_EQ(advice_for(true, kStep, 3 * kStep), std::vector{dropping(0, kStep)});
}

TEST(CacheAdvisor, KeepsANewFilesSmallWrites) {
  EXPECT_TRUE(advice_for(true, kSmall, 3 * kStep).empty());
}

TEST(CacheAdvisor, DropsSmallWritesOnlyBetweenBulkOnes) {
  CacheAdvisor advisor(true);
  std::vector<CacheAdvice> given;
  std::uint64_t end = 0;
  const auto append = [&](std::uint64_t bytes) {
    advisor.note_write(std::exchange(end, end + bytes), bytes);
    given.push_back(advisor.after_sync());
  };
  while (end < 5 * kStep / 2) append(kSmall);
  while (end < 7 * kStep / 2) {
    append(kBulk);
    append(kSmall);
  }
  std::erase(given, CacheAdvice{});
  EXPECT_EQ(given, std::vector{dropping(5 * kStep / 2, 3 * kStep)});
}

TEST(CacheAdvisor, DoesNotTakeTheLogsFillerForABulkWrite) {
  CacheAdvisor advisor(true);
  for (std::uint64_t at = 0; at < 4 * kStep; at += kSmall) {
    advisor.note_write(at, kSmall);
    if (at % kStep == 0) advisor.note_write(at + kSmall, kStep - kSmall);
    ASSERT_EQ(advisor.after_sync(), CacheAdvice{}) << at;
  }
}

TEST(CacheAdvisor, ReadsAReusedFileAheadOfSmallWritesOnly) {
  EXPECT_EQ(advice_for(false, kSmall, kStep),
            (std::vector<CacheAdvice>{reading_from(kSmall), reading_from(kSmall + kStep)}));
  EXPECT_TRUE(advice_for(false, kBulk, 3 * kStep).empty());
}

TEST(CacheAdvisor, DoesNotReadAheadBetweenBulkWrites) {
  CacheAdvisor advisor(false);
  std::uint64_t end = 0;
  const auto append = [&](std::uint64_t bytes) {
    advisor.note_write(std::exchange(end, end + bytes), bytes);
    return advisor.after_sync();
  };
  while (end < 3 * kStep) {
    ASSERT_EQ(append(kBulk), CacheAdvice{}) << end;
    ASSERT_EQ(append(kSmall), CacheAdvice{}) << end;
  }
  const std::uint64_t resumes = end - kSmall + CacheAdvisor::kMaxBetweenBulk;
  while (end + kSmall < resumes) ASSERT_EQ(append(kSmall), CacheAdvice{}) << end;
  EXPECT_EQ(append(kSmall), reading_from(resumes));
}

TEST(CacheAdvisor, OnlyARunOfLargeBatchesBypassesTheCache) {
  constexpr std::uint64_t kRunEnds = kBulk + CacheAdvisor::kMaxBetweenBulk;
  CacheAdvisor advisor(true);
  EXPECT_FALSE(advisor.bypasses_cache(0, kBulk));
  advisor.note_write(0, kBulk);
  advisor.after_sync();
  EXPECT_TRUE(advisor.bypasses_cache(kBulk, CacheAdvisor::kBulkBytes));
  EXPECT_FALSE(advisor.bypasses_cache(kBulk, CacheAdvisor::kBulkBytes - 1));
  EXPECT_TRUE(advisor.bypasses_cache(kRunEnds - 1, kBulk));
  EXPECT_FALSE(advisor.bypasses_cache(kRunEnds, kBulk));
}

TEST(CacheAdvisor, SmallBatchesBypassTheCacheOnlyWithinARun) {
  CacheAdvisor advisor(true);
  const auto write_large = [&](std::uint64_t offset) {
    advisor.note_write(offset, kBulk);
    advisor.after_sync();
  };
  write_large(0);
  EXPECT_FALSE(advisor.bypasses_cache(kBulk, kSmall));
  write_large(kBulk);
  EXPECT_TRUE(advisor.bypasses_cache(2 * kBulk, CacheAdvisor::kMaxBetweenBulk));
  EXPECT_FALSE(advisor.bypasses_cache(2 * kBulk, CacheAdvisor::kMaxBetweenBulk + 1));
  write_large(4 * kBulk);
  EXPECT_FALSE(advisor.bypasses_cache(5 * kBulk, kSmall));
}

TEST(CacheAdvisor, TheLogsFillerNeitherBypassesTheCacheNorExtendsARun) {
  CacheAdvisor advisor(true);
  advisor.note_write(0, kBulk);
  advisor.after_sync();
  advisor.note_write(kBulk, kSmall);
  EXPECT_FALSE(advisor.bypasses_cache(kBulk + kSmall, kStep));
  advisor.note_write(kBulk + kSmall, kStep);
  advisor.after_sync();
  EXPECT_FALSE(advisor.bypasses_cache(2 * kBulk, kBulk));
}

TEST(CachedFile, BulkWritesLeaveTheCacheAndReadBackWhole) {
  testing::TemporaryFolder place;
  std::string written;
  testing::on_loop([&](Loop& loop) {
    auto disk = DirectoryDisk::open(loop, place.path()).value();
    auto file = disk->open("pieces", Disk::Mode::kCreate).value();
    for (char letter = 'a'; letter <= 'p'; ++letter) {
      const std::string piece(kStep / 2 + 1, letter);  // not whole sectors, so never direct
      ASSERT_TRUE(file->write(written.size(), piece));
      ASSERT_TRUE(file->sync());
      written += piece;
    }
  });
  const std::string path = place.path() + "/pieces";
  const Descriptor file(::open(path.c_str(), O_RDONLY));
  if (testing::can_leave_the_cache(file.get())) {
    EXPECT_LE(testing::cached_bytes(file.get(), written.size()), written.size() / 2);
  }
  EXPECT_TRUE(testing::raw_contents(path) == written);
}

}  // namespace disk_cache_advisor_test
}  // namespace
}  // namespace synchrodb::net
