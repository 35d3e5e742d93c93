// The poller tells the loop when it has run out of work.
#include "net/grpc/poller.h"

#include <gtest/gtest.h>
#include <kj/async-io.h>

#include <atomic>
#include <chrono>
#include <thread>

namespace synchrodb::net {
namespace {

struct Started {
  Started() {
    poller.attach(builder);
    poller.start();
  }
  ~Started() noexcept(false) { poller.stop(); }

  kj::AsyncIoContext io = kj::setupAsyncIo();
  grpc::ServerBuilder builder;
  Poller poller{io.unixEventPort};
};

TEST(Poller, ALullComesAfterTheJobsAndTheirCalls) {
  Started started;
  std::atomic<int> jobs = 0;
  int calls = 0;
  for (int round = 1; round <= 20; ++round) {
    started.poller.to_poller([&] {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
      ++jobs;
      started.poller.to_loop([&] { ++calls; });
    });
    started.poller.lull().wait(started.io.waitScope);
    EXPECT_EQ(jobs, round);
    EXPECT_EQ(calls, round);
  }
}

TEST(Poller, ALullReachesAllWhoStillWait) {
  Started started;
  kj::Promise<void> first = started.poller.lull();
  { const kj::Promise<void> dropped = started.poller.lull(); }
  started.poller.lull().wait(started.io.waitScope);
  EXPECT_TRUE(first.poll(started.io.waitScope));
}

}  // namespace
}  // namespace synchrodb::net
