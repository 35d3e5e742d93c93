// Calls of recv(2) or send(2) on many sockets in one system call, by io_uring. Entering the kernel
// costs a small request as much as parsing it, and more where the processor needs mitigations.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <span>

struct io_uring;  // NOLINT(readability-identifier-naming): liburing's

namespace synchrodb::net {

struct SocketCall {
  int socket = -1;
  char* data = nullptr;
  std::size_t size = 0;
  ssize_t result = 0;  // bytes, or the negative errno; never -EINTR
};

// No call blocks or raises a signal, and all have ended on return: the kernel keeps no buffer.
// For one thread, the one that makes it.
class SocketCalls {
 public:
  // Without `use_ring`, before Linux 6.1, and where io_uring is forbidden, as in most containers,
  // each is a system call of its own, with the same results.
  explicit SocketCalls(bool use_ring);
  ~SocketCalls();

  void receive(std::span<SocketCall> calls) { make(Direction::kReceive, calls); }
  void send(std::span<SocketCall> calls) { make(Direction::kSend, calls); }

  bool uses_ring() const { return ring_ != nullptr; }

 private:
  enum class Direction { kReceive, kSend };
  struct CloseRing {
    void operator()(io_uring* ring) const;
  };

  void make(Direction direction, std::span<SocketCall> calls);
  // How many of the first calls the ring has made.
  std::size_t submit(Direction direction, std::span<SocketCall> calls);

  std::unique_ptr<io_uring, CloseRing> ring_;
};

}  // namespace synchrodb::net
