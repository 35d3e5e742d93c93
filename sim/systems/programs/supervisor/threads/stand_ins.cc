#include "sim/systems/programs/supervisor/threads/stand_ins.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include <sstream>

namespace synchrodb::supervisor {
namespace {

constexpr auto kNameBytes = static_cast<socklen_t>(sizeof(sa_family_t) + kSupervisorSocket.size());
// The kernel doubles this. A socket with a quarter of that unread is not writable.
constexpr int kBufferBytes = 8 << 10;
constexpr std::size_t kPlugBytes = kBufferBytes / 2;
constexpr int kAtOnce = MSG_DONTWAIT | MSG_NOSIGNAL;

std::array<char, 2 * kPlugBytes> filler;

const sockaddr* supervisor_name() {
  static const sockaddr_un kName = [] {
    sockaddr_un name{AF_UNIX, {}};
    kSupervisorSocket.copy(name.sun_path, kSupervisorSocket.size());
    return name;
  }();
  return reinterpret_cast<const sockaddr*>(&kName);
}

Fd open_listener() {
  Fd listener(must(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), "socket"));
  must(::bind(listener.get(), supervisor_name(), kNameBytes), "bind");
  must(::listen(listener.get(), 1), "listen");
  return listener;
}

unsigned descriptor_flags(int flags) {
  return static_cast<unsigned>(flags & (O_NONBLOCK | O_CLOEXEC));
}

}  // namespace

std::vector<UnixSocketLine> list_unix_sockets() {
  std::istringstream listed(read_file("/proc/self/net/unix"));
  std::vector<UnixSocketLine> sockets;
  std::string skipped;
  std::getline(listed, skipped);
  for (std::string line; std::getline(listed, line);) {
    auto& [flags, type, state, inode, path] = sockets.emplace_back();
    std::istringstream(line) >> skipped >> skipped >> skipped >> flags >> type >> state >> inode >>
        path;
  }
  return sockets;
}

// One byte always lies unread at the far end, since closing that end then shows an error.
long SocketStandIn::open(Thread& thread, int flags) {
  static const Fd kListener = open_listener();
  const long descriptor =
      or_throw(thread.execute(SYS_socket, {AF_UNIX, SOCK_STREAM | descriptor_flags(flags)}));
  const Fd near = thread.borrow(static_cast<int>(descriptor));
  must(::connect(near.get(), supervisor_name(), kNameBytes), "connect");
  *this = {};
  far_ = Fd(must(::accept4(kListener.get(), nullptr, nullptr, SOCK_CLOEXEC), "accept"));
  inode_ = near.status().st_ino;
  ::send(near.get(), filler.data(), 1, kAtOnce);
  return descriptor;
}

void SocketStandIn::announce() {
  if (far_ && !has_ended_ && ::send(far_.get(), filler.data(), 1, kAtOnce) > 0) ++tokens_;
}

void SocketStandIn::take_tokens(const Fd& near, bool stays) {
  const std::size_t kept = stays ? 1 : 0;
  if (tokens_ <= kept) return;
  ::recv(near.get(), filler.data(), std::min(tokens_ - kept, filler.size()), MSG_DONTWAIT);
  tokens_ = kept;
}

// The last byte travels by itself, so that it does not keep the plug's memory in use.
void SocketStandIn::make_unwritable(const Fd& near) {
  if (!far_ || std::exchange(is_plugged_, true)) return;
  ::setsockopt(near.get(), SOL_SOCKET, SO_SNDBUF, &kBufferBytes, sizeof kBufferBytes);
  ::send(near.get(), filler.data(), kPlugBytes, kAtOnce);
  ::send(near.get(), filler.data(), 1, kAtOnce);
}

void SocketStandIn::make_writable() {
  if (std::exchange(is_plugged_, false))
    ::recv(far_.get(), filler.data(), kPlugBytes + 1, MSG_DONTWAIT);
}

void SocketStandIn::end_input() {
  if (far_ && !std::exchange(has_ended_, true)) ::shutdown(far_.get(), SHUT_WR);
}

void SocketStandIn::hang_up(bool shows_error) {
  if (!far_) return;
  if (!shows_error) ::recv(far_.get(), filler.data(), filler.size(), MSG_DONTWAIT);
  shows_error_ = shows_error;
  is_plugged_ = false;
  far_ = Fd();
}

void SocketStandIn::clear_error(const Fd& near) {
  int error = 0;
  socklen_t size = sizeof error;
  if (std::exchange(shows_error_, false))
    ::getsockopt(near.get(), SOL_SOCKET, SO_ERROR, &error, &size);
}

long PipeStandIn::open(Thread& thread, int flags) {
  or_throw(thread.execute(SYS_pipe2, {kScratchAddress, descriptor_flags(flags)}));
  const auto [near, far] = thread.get<std::array<int, 2>>(kScratchAddress);
  far_ = thread.borrow(far);
  inode_ = far_.status().st_ino;
  thread.execute(SYS_close, {static_cast<unsigned>(far)});
  return near;
}

bool PipeStandIn::is_closed() const {
  return (far_.ready(0) & POLLERR) != 0;
}

void PipeStandIn::set_readable(bool readable) {
  if (std::exchange(is_readable_, readable) == readable) return;
  [[maybe_unused]] const long done =
      readable ? ::write(far_.get(), filler.data(), 1)
               : ::read(far_.reopen(O_RDONLY | O_NONBLOCK).get(), filler.data(), 1);
}

}  // namespace synchrodb::supervisor
