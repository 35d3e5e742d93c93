// Writes that bypass the page cache.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <cerrno>
#include <random>
#include <string>
#include <vector>

#include "engine/storage/format.h"
#include "net/disk/direct_io.h"
#include "net/disk/directory_disk.h"
#include "net/disk/posix_file.h"
#include "tests/net/support/disk_support.h"

namespace synchrodb::net {
namespace {
namespace disk_direct_io_test {

using storage::kSector;

std::string random_sectors(std::size_t count, std::mt19937& random) {
  std::string bytes(count * kSector, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

class DirectIoTest : public ::testing::Test {
 protected:
  void SetUp() override {
    // Asked here, so that a fault in the code under test cannot skip its tests.
    struct statx status {};
    ASSERT_EQ(::statx(fd(), "", AT_EMPTY_PATH, STATX_DIOALIGN, &status), 0);
    if (status.stx_dio_offset_align != kSector) {
      GTEST_SKIP() << "the temporary folder has no direct I/O of 512-byte sectors";
    }
  }

  int fd() const { return file_.get(); }
  bool is_direct() const { return (::fcntl(fd(), F_GETFL) & O_DIRECT) != 0; }
  std::string contents() const { return testing::raw_contents(place_.path()); }
  std::string sectors(std::size_t count) { return random_sectors(count, random_); }

  // Notes in `calls` whether each pwrite is direct, and fails those that are with `error`.
  testing::Interposed watch_writes(int error) {
    return {nullptr, nullptr, [this, error](const std::string&) {
              calls.push_back(is_direct());
              return is_direct() ? error : 0;
            }};
  }

  std::vector<bool> calls;

 private:
  testing::TemporaryFolder place_;
  Descriptor file_{::open(place_.path().c_str(), O_RDWR | O_CREAT, 0600)};
  std::mt19937 random_{1};
};

TEST_F(DirectIoTest, WritesMoreThanItCopiesAtOnce) {
  const std::string bytes = sectors(20'001);
  const testing::Interposed watching = watch_writes(0);
  EXPECT_EQ(write_directly(fd(), kSector, bytes), 0);
  EXPECT_EQ(calls, (std::vector{true, true, true}));
  EXPECT_FALSE(is_direct());
  EXPECT_TRUE(contents() == std::string(kSector, '\0') + bytes);
}

TEST_F(DirectIoTest, WritesPartsOfSectorsThroughTheCache) {
  const std::string bytes = sectors(8);
  const testing::Interposed watching = watch_writes(0);
  EXPECT_EQ(write_directly(fd(), 0, "x"), 0);
  EXPECT_EQ(write_directly(fd(), 1, bytes), 0);
  EXPECT_EQ(calls, (std::vector{false, false}));
  EXPECT_TRUE(contents() == "x" + bytes);
}

TEST_F(DirectIoTest, FallsBackWhenRefused) {
  const std::string bytes = sectors(3);
  const testing::Interposed watching = watch_writes(EINVAL);
  EXPECT_EQ(write_directly(fd(), 0, bytes), 0);
  EXPECT_EQ(calls, (std::vector{true, false}));
  EXPECT_TRUE(contents() == bytes);
}

TEST_F(DirectIoTest, ReportsOtherErrors) {
  const testing::Interposed watching = watch_writes(ENOSPC);
  EXPECT_EQ(write_directly(fd(), 0, sectors(3)), ENOSPC);
  EXPECT_EQ(calls, std::vector{true});
  EXPECT_FALSE(is_direct());
}

// The bytes that stay cached of two large batches that follow a first. One of them waits in memory
// for its sync, and the other is too large for that.
std::size_t cached_of_a_run(const std::string& name) {
  constexpr std::size_t kFirst = std::size_t{128} << 10;
  const testing::TemporaryFolder folder;
  std::size_t cached = 0;
  testing::on_loop([&](Loop& loop) {
    auto disk = DirectoryDisk::open(loop, folder.path()).value();
    auto file = disk->open(name, Disk::Mode::kCreate).value();
    for (const std::size_t bytes : {kFirst, kFirst, 4 * kFirst}) {
      ASSERT_TRUE(file->write(file->size(), std::string(bytes, 'b')));
      ASSERT_TRUE(file->sync());
    }
    const Descriptor raw(::open((folder.path() + "/" + name).c_str(), O_RDONLY));
    cached =
        testing::cached_bytes(raw.get(), file->size()) - testing::cached_bytes(raw.get(), kFirst);
  });
  return cached;
}

TEST_F(DirectIoTest, TakesARunOfBatchesOfTheLogButNotOfASnapshot) {
  EXPECT_TRUE(takes_direct_sectors(fd()));
  if (!testing::can_leave_the_cache(fd())) GTEST_SKIP() << "cannot tell what is cached";
  EXPECT_EQ(cached_of_a_run("wal-1"), 0U);
  EXPECT_EQ(cached_of_a_run("snapshot-1"), 640U << 10);
}

TEST(DirectWrites, AreNotForAFileInMemory) {
  EXPECT_FALSE(takes_direct_sectors(Descriptor(::memfd_create("log", 0)).get()));
}

// Batches share pages and blocks with their neighbours, first in reserved space, then over old
// data.
TEST(DirectWrites, MixWithSmallWritesAndReadBackWhole) {
  constexpr std::size_t kBytes = std::size_t{4} << 20;
  const testing::TemporaryFolder folder;
  std::mt19937 random(2);
  std::string expected(kBytes, '\0');
  testing::on_loop([&](Loop& loop) {
    auto disk = DirectoryDisk::open(loop, folder.path()).value();
    auto log = disk->open("wal-1", Disk::Mode::kCreate).value();
    ASSERT_TRUE(log->preallocate(kBytes));
    for (int pass = 0; pass < 2; ++pass) {
      for (std::size_t at = 0; at < kBytes * 3 / 4;) {
        const std::string batch =
            random_sectors(1 + random() % (random() % 2 == 0 ? 6 : 700), random);
        ASSERT_TRUE(log->write(at, batch));
        if (random() % 4 != 0) {
          ASSERT_TRUE(log->sync());
        }
        expected.replace(at, batch.size(), batch);
        at += batch.size();
        if (random() % 4 == 0) {
          ASSERT_TRUE(log->read(0, kBytes).value() == expected) << at;
        }
      }
    }
    ASSERT_TRUE(log->sync());
  });
  const std::string path = folder.path() + "/wal-1";
  EXPECT_TRUE(testing::raw_contents(path) == expected);
  ::posix_fadvise(Descriptor(::open(path.c_str(), O_RDONLY)).get(), 0, 0, POSIX_FADV_DONTNEED);
  EXPECT_TRUE(testing::raw_contents(path) == expected) << "on the device";
}

}  // namespace disk_direct_io_test
}  // namespace
}  // namespace synchrodb::net
