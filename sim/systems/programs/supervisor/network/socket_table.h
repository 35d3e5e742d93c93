// A machine's TCP and UDP sockets, and the ports that they hold.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "sim/systems/programs/supervisor/network/socket.h"

namespace synchrodb::supervisor {

using SocketPointer = std::shared_ptr<Socket>;

class SocketTable {
 public:
  // `opens_loopback`: other machines reach what is bound only to the loopback.
  SocketTable(std::uint32_t address, bool opens_loopback, const Clock& clock);

  // ---- Addresses.
  std::uint32_t address() const { return address_; }
  bool opens_loopback() const { return opens_loopback_; }
  bool is_own(std::uint32_t address) const;
  // The addresses under which what other machines send to a port may arrive, the best first.
  std::vector<Endpoint> entrances(std::uint16_t port) const;
  // The address from which a socket sends to `target`, with the port that it has.
  Endpoint source_for(const Socket& socket, Endpoint target) const;

  // ---- Sockets. `id` 0: the table gives one.
  SocketPointer add(int family, int type, std::uint64_t id = 0);
  // Gives the socket a descriptor in the thread's process.
  long attach(Socket& socket, Thread& thread, int flags);
  // These give null if there is none.
  SocketPointer find(const struct stat& file) const;
  SocketPointer by_id(std::uint64_t id) const;
  const std::map<std::uint64_t, SocketPointer>& all() const { return sockets_; }
  // Readable when take_closed() has something.
  const Fd& activity() const { return epoll_; }
  // Some of the sockets whose last descriptor has been closed.
  std::vector<SocketPointer> take_closed() const;
  void remove(const Socket& socket);
  // The same for a socket that has hung up. Nothing tells when the program closes that, so find()
  // still knows it.
  void retire(Socket& socket);

  // ---- Ports.
  // Throws CallError. Port 0 gets a free one.
  void bind(Socket& socket, Endpoint local);
  void hold_port(const Socket& socket) { ports_.emplace(socket.local.port, socket.id); }
  bool conflicts(const Socket& socket) const;
  std::uint16_t free_port();
  std::vector<Socket*> at_port(std::uint16_t port) const;
  // A connection that closes first holds its port for another minute.
  void begin_time_wait(const Socket& socket);
  // As frames kClosedPort, for the machine's next life.
  void report_closed_ports(Frames& frames) const;
  void add_closed_port(const Frame& frame);

 private:
  struct ClosedPort {
    Nanoseconds until = 0;
    std::uint64_t sharing = 0;
  };

  void sweep_retired();

  std::uint32_t address_;
  bool opens_loopback_;
  const Clock& clock_;
  Fd epoll_;
  std::map<std::uint64_t, SocketPointer> sockets_;
  std::map<ino_t, SocketPointer> by_inode_;
  std::vector<ino_t> retired_;
  std::size_t retired_after_sweep_ = 0;
  std::set<std::pair<std::uint16_t, std::uint64_t>> ports_;  // with the ids of their sockets
  std::map<std::pair<std::uint16_t, std::uint32_t>, ClosedPort> closed_ports_;  // with an address
  std::uint64_t next_id_ = 1;
  std::uint32_t ports_used_ = 0;
};

}  // namespace synchrodb::supervisor
