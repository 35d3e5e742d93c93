// Writes that are too large to wait in memory for their sync.
#include <fcntl.h>
#include <gtest/gtest.h>

#include <random>
#include <string>

#include "engine/storage/format.h"
#include "net/disk/directory_disk.h"
#include "net/disk/posix_file.h"
#include "tests/net/support/disk_support.h"

namespace synchrodb::net {
namespace {
namespace disk_bulk_writes_test {

using storage::kSector;

std::string random_sectors(std::size_t count, std::mt19937& random) {
  std::string bytes(count * kSector, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

// Batches share pages and blocks with their neighbours, first in reserved space, then over old
// data.
TEST(BulkWrites, MixWithSmallWritesAndReadBackWhole) {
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

}  // namespace disk_bulk_writes_test
}  // namespace
}  // namespace synchrodb::net
