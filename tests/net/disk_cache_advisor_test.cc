// Which pages of a file stay in the page cache.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "net/disk/cache_advisor.h"
#include "net/disk/directory_disk.h"
#include "net/disk/posix_file.h"
#include "tests/net/support/disk_support.h"

namespace synchrodb::net {
namespace {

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

std::size_t cached_bytes(const Descriptor& file, std::size_t size) {
  const auto page = static_cast<std::size_t>(::getpagesize());
  std::vector<unsigned char> pages(size / page);
  void* const mapped = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file.get(), 0);
  EXPECT_EQ(::mincore(mapped, size, pages.data()), 0);
  ::munmap(mapped, size);
  return page * static_cast<std::size_t>(std::ranges::count(pages, 1));
}

// A file in memory has no other place for its pages.
bool can_leave_the_cache(const Descriptor& file) {
  struct statfs system {};
  return ::fstatfs(file.get(), &system) == 0 && system.f_type != TMPFS_MAGIC &&
         system.f_type != OVERLAYFS_SUPER_MAGIC;
}

TEST(CachedFile, BulkWritesLeaveTheCacheAndReadBackWhole) {
  testing::TemporaryFolder place;
  std::string written;
  testing::on_loop([&](Loop& loop) {
    auto disk = DirectoryDisk::open(loop, place.path()).value();
    auto file = disk->open("wal-1", Disk::Mode::kCreate).value();
    for (char letter = 'a'; letter <= 'p'; ++letter) {
      ASSERT_TRUE(file->write(written.size(), std::string(kStep / 2, letter)));
      ASSERT_TRUE(file->sync());
      written.append(kStep / 2, letter);
    }
  });
  const std::string path = place.path() + "/wal-1";
  const Descriptor file(::open(path.c_str(), O_RDONLY));
  if (can_leave_the_cache(file)) {
    EXPECT_LE(cached_bytes(file, written.size()), written.size() / 2);
  }
  EXPECT_TRUE(testing::raw_contents(path) == written);
}

}  // namespace
}  // namespace synchrodb::net
