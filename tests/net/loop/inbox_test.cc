// Work that other threads hand to a loop is neither lost nor reordered.
#include "net/loop/inbox.h"

#include <gtest/gtest.h>
#include <kj/async-io.h>

#include <array>
#include <memory>
#include <thread>
#include <vector>

namespace synchrodb::net {
namespace {
namespace inbox_test {

TEST(Inbox, RunsTheJobsOfEachThreadInOrder) {
  constexpr int kJobs = 20'000;
  kj::AsyncIoContext io = kj::setupAsyncIo();
  Inbox inbox(io.unixEventPort);
  auto finished = kj::newPromiseAndFulfiller<void>();
  std::array<int, 3> done{};
  std::size_t left = done.size() * kJobs;
  std::vector<std::jthread> threads;
  threads.reserve(done.size());
  for (int& count : done) {
    threads.emplace_back([&, own = &count] {
      for (int i = 0; i < kJobs; ++i) {
        inbox.sender()->post([&, own, i] {
          EXPECT_EQ((*own)++, i);
          if (--left == 0) finished.fulfiller->fulfill();
        });
      }
    });
  }
  finished.promise.wait(io.waitScope);
  EXPECT_EQ(done, (std::array{kJobs, kJobs, kJobs}));
}

TEST(Inbox, RunsWhatAJobPosts) {
  kj::AsyncIoContext io = kj::setupAsyncIo();
  Inbox inbox(io.unixEventPort);
  bool ran = false;
  inbox.sender()->post([&] {
    inbox.sender()->post([&] { ran = true; });
    io.unixEventPort.poll();  // as a busy loop may do at any moment
  });
  io.waitScope.poll();
  EXPECT_TRUE(ran);
}

TEST(Inbox, ASenderOutlivesIt) {
  kj::AsyncIoContext io = kj::setupAsyncIo();
  const std::shared_ptr<Inbox::Sender> sender = Inbox(io.unixEventPort).sender();
  bool ran = false;
  sender->post([&] { ran = true; });
  io.waitScope.poll();
  EXPECT_FALSE(ran);
}

}  // namespace inbox_test
}  // namespace
}  // namespace synchrodb::net
