// Many calls on sockets at once, with io_uring and without.
#include "net/loop/socket_calls.h"

#include <gtest/gtest.h>
#include <kj/debug.h>
#include <kj/io.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <string>
#include <thread>
#include <vector>

namespace synchrodb::net {
namespace {
namespace socket_calls_test {

// Both ends block, so a call that waited would hang the test.
struct Ends {
  Ends() {
    std::array<int, 2> ends{};
    KJ_SYSCALL(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()));
    near = kj::AutoCloseFd(ends[0]);
    far = kj::AutoCloseFd(ends[1]);
  }
  kj::AutoCloseFd near;
  kj::AutoCloseFd far;
};

SocketCall call_with(int socket, std::string& bytes) {
  return {socket, bytes.data(), bytes.size()};
}

// Sends each of `count` sockets its number, and expects just that at its other end.
void expect_each_its_own(SocketCalls& calls, std::size_t count) {
  const std::vector<Ends> sockets(count);
  std::vector<std::string> sent(count);
  std::vector<std::string> received(count, std::string(8, '\0'));
  std::vector<SocketCall> sends;
  std::vector<SocketCall> receives;
  for (std::size_t i = 0; i < count; ++i) {
    sent[i] = std::to_string(i);
    sends.push_back(call_with(sockets[i].near, sent[i]));
    receives.push_back(call_with(sockets[i].far, received[i]));
  }
  calls.send(sends);
  calls.receive(receives);
  for (std::size_t i = 0; i < count; ++i) {
    ASSERT_EQ(sends[i].result, std::ssize(sent[i])) << i;
    ASSERT_EQ(receives[i].result, sends[i].result) << i;
    received[i].resize(sent[i].size());
  }
  EXPECT_EQ(received, sent);
}

class SocketCallsTest : public ::testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    if (GetParam() && !calls_.uses_ring()) GTEST_SKIP() << "this kernel does not allow io_uring";
  }

  SocketCalls calls_{GetParam()};
};

INSTANTIATE_TEST_SUITE_P(Ring, SocketCallsTest, ::testing::Bool());

TEST_P(SocketCallsTest, EachCallHasItsOwnResultAlsoBeyondTheSizeOfTheRing) {
  for (const std::size_t count : {0, 1, 2, 128, 129, 300}) expect_each_its_own(calls_, count);
  EXPECT_EQ(calls_.uses_ring(), GetParam());
}

TEST_P(SocketCallsTest, ReceivingNeitherWaitsNorStopsAtAnError) {
  Ends silent;
  Ends ended;
  Ends talking;
  ended.far = nullptr;
  ASSERT_EQ(::send(talking.far, "hello", 5, 0), 5);
  std::string room(4, '\0');
  std::array batch{call_with(silent.near, room), call_with(-1, room), call_with(ended.near, room),
                   call_with(talking.near, room)};
  calls_.receive(batch);
  EXPECT_EQ(batch[0].result, -EAGAIN);
  EXPECT_EQ(batch[1].result, -EBADF);
  EXPECT_EQ(batch[2].result, 0);
  EXPECT_EQ(batch[3].result, 4);
  EXPECT_EQ(room, "hell");
}

TEST_P(SocketCallsTest, SendingNeitherWaitsNorRaisesASignal) {
  Ends slow;
  Ends ended;
  ended.far = nullptr;
  std::string much(std::size_t{8} << 20, 'x');
  std::array batch{call_with(ended.near, much), call_with(slow.near, much)};
  calls_.send(batch);
  EXPECT_EQ(batch[0].result, -EPIPE);
  EXPECT_GT(batch[1].result, 0);
  EXPECT_LT(batch[1].result, std::ssize(much));
  calls_.send(batch);
  EXPECT_EQ(batch[1].result, -EAGAIN);
}

TEST(SocketCalls, WorkWhereNoRingCanBeMade) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit no_descriptors{0, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &no_descriptors), 0);
  SocketCalls calls(true);
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  EXPECT_FALSE(calls.uses_ring());
  expect_each_its_own(calls, 3);
}

// The kernel refuses the submissions of any other thread than the one that made the ring.
TEST(SocketCalls, AreMadeOnceWhenTheRingRefusesThem) {
  SocketCalls calls(true);
  std::thread([&calls] { expect_each_its_own(calls, 3); }).join();
  EXPECT_FALSE(calls.uses_ring());
  expect_each_its_own(calls, 3);
}

}  // namespace socket_calls_test
}  // namespace
}  // namespace synchrodb::net
