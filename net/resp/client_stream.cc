#include "net/resp/client_stream.h"

#include <fcntl.h>
#include <kj/debug.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "net/loop/refusal.h"

namespace synchrodb::net {
namespace {

// A record of TLS: KJ tells only when all is written that it was given.
constexpr std::size_t kWrittenAtOnce = 16 * 1024;

template <class Call>
auto translating_errors(Call call) {
  try {
    return call();
  } catch (const kj::Exception& exception) {
    throw ConnectionBroken{words_of(exception)};
  }
}

ClientStream::Peer peer_of(int fd) {
  pollfd one{fd, POLLRDHUP, 0};
  if (::poll(&one, 1, 0) <= 0) return ClientStream::Peer::kOpen;
  if ((one.revents & (POLLHUP | POLLERR)) != 0) return ClientStream::Peer::kGone;
  return (one.revents & POLLRDHUP) != 0 ? ClientStream::Peer::kEnded : ClientStream::Peer::kOpen;
}

class PlainStream final : public ClientStream {
 public:
  PlainStream(SocketWatch& watch, kj::AutoCloseFd fd) : socket_(watch, kj::mv(fd)) {}
  ~PlainStream() noexcept override = default;

  std::optional<std::size_t> read(char* buffer, std::size_t size, Instant deadline) override {
    return translating_errors([&] { return socket_.read(buffer, size, deadline); });
  }
  std::optional<std::size_t> write(std::string_view bytes, Instant deadline) override {
    return translating_errors([&] { return socket_.write(bytes, deadline); });
  }
  bool post(std::string_view bytes) override {
    return translating_errors([&] { return socket_.post(bytes); });
  }
  bool drain(Instant deadline) override {
    return translating_errors([&] { return socket_.drain(deadline); });
  }
  bool takes_posted() override {
    return translating_errors([&] { return socket_.takes_posted(); });
  }
  bool drained() const override { return socket_.drained(); }
  void end() override { ::shutdown(socket_.fd(), SHUT_WR); }
  bool tell_end(std::shared_ptr<Event> event) override {
    socket_.tell_end(std::move(event));
    return true;
  }
  Peer peer() const override { return peer_of(socket_.fd()); }

 private:
  WatchedSocket socket_;
};

class KjStream final : public ClientStream {
 public:
  KjStream(Loop& loop, kj::Own<kj::AsyncIoStream> stream, int fd)
      : loop_(loop), stream_(kj::mv(stream)), fd_(fd) {}
  ~KjStream() noexcept override = default;

  std::optional<std::size_t> read(char* buffer, std::size_t size, Instant deadline) override {
    return translating_errors([&] { return read_some(buffer, size, deadline); });
  }
  std::optional<std::size_t> write(std::string_view bytes, Instant deadline) override {
    return translating_errors([&] { return write_some(bytes, deadline); });
  }
  bool post(std::string_view) override { return false; }
  bool drain(Instant) override { return true; }
  bool takes_posted() override { return false; }
  bool drained() const override { return true; }
  void end() override {
    translating_errors([&] { stream_->shutdownWrite(); });
  }
  bool tell_end(std::shared_ptr<Event>) override { return false; }
  Peer peer() const override { return peer_of(fd_); }

 private:
  std::optional<std::size_t> read_some(char* buffer, std::size_t size, Instant deadline) {
    auto read = stream_->tryRead(buffer, 1, size);
    if (deadline == kNever) return loop_.await(kj::mv(read));
    bool silent = false;
    const Duration left = std::max(deadline - monotonic_now(), Duration{});
    kj::Promise<std::size_t> silence =
        loop_.timer().afterDelay(left.ns * kj::NANOSECONDS).then([&silent]() -> std::size_t {
          silent = true;
          return 0;
        });
    const std::size_t bytes = loop_.await(read.exclusiveJoin(kj::mv(silence)));
    return silent ? std::nullopt : std::optional(bytes);
  }
  std::optional<std::size_t> write_some(std::string_view bytes, Instant deadline) {
    const std::size_t size = std::min(bytes.size(), kWrittenAtOnce);
    kj::Promise<void> written = stream_->write(bytes.data(), size);
    if (deadline == kNever) {
      loop_.await(kj::mv(written));
      return size;
    }
    bool stuck = false;
    const Duration patience = std::max(deadline - monotonic_now(), Duration{});
    loop_.await(
        written.exclusiveJoin(stands_still(patience, unsent()).then([&] { stuck = true; })));
    return stuck ? std::nullopt : std::optional(size);
  }
  // What the kernel holds for the client.
  int unsent() const {
    int bytes = 0;
    return ::ioctl(fd_, SIOCOUTQ, &bytes) == 0 ? bytes : 0;
  }
  // Once nothing has left for as long. KJ tells of a write that is complete; of one that is not,
  // because a third of the kernel's buffer is not free yet, the kernel knows whether it goes on.
  kj::Promise<void> stands_still(Duration patience, int before) {
    return loop_.timer()
        .afterDelay(patience.ns * kj::NANOSECONDS)
        .then([this, patience, before]() -> kj::Promise<void> {
          const int now = unsent();
          return now == before ? kj::Promise<void>(kj::READY_NOW) : stands_still(patience, now);
        });
  }

  Loop& loop_;
  kj::Own<kj::AsyncIoStream> stream_;
  int fd_;
};

}  // namespace

std::unique_ptr<ClientStream> plain_stream(SocketWatch& watch, kj::Own<kj::AsyncIoStream> accepted,
                                           int& fd) {
  // KJ does not give a descriptor away, so it is doubled; KJ's is no longer watched once it is
  // gone.
  KJ_SYSCALL(fd = ::fcntl(KJ_ASSERT_NONNULL(accepted->getFd()), F_DUPFD_CLOEXEC, 0));
  kj::AutoCloseFd copy(fd);
  accepted = nullptr;
  return std::make_unique<PlainStream>(watch, kj::mv(copy));
}

std::unique_ptr<ClientStream> stream_of(Loop& loop, kj::Own<kj::AsyncIoStream> stream, int fd) {
  return std::make_unique<KjStream>(loop, kj::mv(stream), fd);
}

}  // namespace synchrodb::net
