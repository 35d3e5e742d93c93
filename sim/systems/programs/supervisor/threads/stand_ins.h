// The descriptors that programs get for what the supervisor imitates. They carry no data. They only
// show the kernel who is ready, so that epoll, dup and fork work on them without any emulation.
#pragma once

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

// The abstract name at which the supervisor takes the far ends. Programs must not connect to it.
inline constexpr std::string_view kSupervisorSocket("\0supervisor", 11);

// A line of /proc/net/unix.
struct UnixSocketLine {
  std::string flags;
  std::string type;
  std::string state;
  ino_t inode = 0;
  std::string path;
};
// All Unix sockets of the machine, in the order of a hash.
std::vector<UnixSocketLine> list_unix_sockets();

// A Unix socket whose far end the supervisor holds. To hold the near end too would hide when the
// program closes it, so what needs that end happens within the program's calls.
class SocketStandIn {
 public:
  // Executes a call in the thread, and gives the new descriptor. Of `flags`, SOCK_NONBLOCK and
  // SOCK_CLOEXEC count.
  long open(Thread& thread, int flags);

  ino_t inode() const { return inode_; }
  // It hangs up when the program has closed the socket. Empty before open() and after hang_up().
  const Fd& far() const { return far_; }

  bool is_readable() const { return tokens_ > 0; }
  // Makes it readable, and gives EPOLLET an edge.
  void announce();
  // Leaves it readable only if `stays`, without an edge.
  void take_tokens(const Fd& near, bool stays);
  void make_unwritable(const Fd& near);
  void make_writable();
  // The next two are for good.
  void end_input();
  void hang_up(bool shows_error);
  void clear_error(const Fd& near);

 private:
  Fd far_;
  ino_t inode_ = 0;
  std::size_t tokens_ = 0;
  bool is_plugged_ = false;
  bool has_ended_ = false;
  bool shows_error_ = false;
};

// The reading end of a pipe, for a descriptor that is never writable.
class PipeStandIn {
 public:
  // As SocketStandIn::open().
  long open(Thread& thread, int flags);

  bool is(const struct stat& file) const { return S_ISFIFO(file.st_mode) && file.st_ino == inode_; }
  bool is_closed() const;
  void set_readable(bool readable);

 private:
  Fd far_;
  ino_t inode_ = 0;
  bool is_readable_ = false;
};

}  // namespace synchrodb::supervisor
