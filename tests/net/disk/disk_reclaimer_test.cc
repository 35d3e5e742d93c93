// A removed file is truncated before its last close, but only if nobody can read it any more.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <string>
#include <utility>

#include "net/disk/reclaimer.h"
#include "tests/net/support/disk_support.h"

namespace synchrodb::net {
namespace {
namespace disk_reclaimer_test {

constexpr std::int64_t kBytes = 9'000'000;

class LargeFile : public ::testing::Test {
 protected:
  LargeFile() { std::ofstream(path_) << std::string(kBytes, 'x'); }

  Descriptor open(int flags) const { return Descriptor(::open(path_.c_str(), flags)); }
  void remove() const { ASSERT_EQ(::unlink(path_.c_str()), 0); }
  // Its destructor waits for the work.
  static void reclaim(Descriptor file) { Reclaimer().close(std::move(file)); }

  testing::TemporaryFolder folder_;
  const std::string path_ = folder_.path("large");
};

TEST_F(LargeFile, IsTruncatedOnceItIsRemoved) {
  const Descriptor onlooker = open(O_PATH);  // which cannot read
  Descriptor file = open(O_RDWR);
  remove();
  reclaim(std::move(file));
  EXPECT_LT(file_size(onlooker.get()), kBytes / 4);
}

TEST_F(LargeFile, IsTruncatedByWhoeverClosesItLast) {
  const Descriptor onlooker = open(O_PATH);
  Descriptor held = open(O_PATH);
  Descriptor reader = open(O_RDONLY);
  remove();
  reclaim(std::move(held));
  EXPECT_EQ(file_size(reader.get()), kBytes);
  reclaim(std::move(reader));
  EXPECT_LT(file_size(onlooker.get()), kBytes / 4);
}

TEST_F(LargeFile, StaysWholeWhileItHasAName) {
  reclaim(open(O_RDWR));
  EXPECT_EQ(file_size(open(O_PATH).get()), kBytes);

  const std::string link = folder_.path("link");
  ASSERT_EQ(::link(path_.c_str(), link.c_str()), 0);
  Descriptor file = open(O_RDWR);
  remove();
  reclaim(std::move(file));
  EXPECT_EQ(std::ssize(testing::raw_contents(link)), kBytes);
}

}  // namespace disk_reclaimer_test
}  // namespace
}  // namespace synchrodb::net
