// A machine's connections and datagrams: turns its supervisor's frames into calls of Sockets, and
// back.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "sim/machine/network/sockets.h"
#include "sim/systems/programs/frames.h"

namespace synchrodb::sim {

// From the data of Frame::Kind::kLimits.
TcpLimits parse_limits(const std::string& numbers);

// Event loop only. Sockets::kill() of the machine precedes its destruction, which closes all.
class ProgramSockets {
 public:
  // `wake` is called when add_changes() has something new.
  ProgramSockets(Sockets& sockets, NodeId self, std::function<void()> wake);
  ProgramSockets(const ProgramSockets&) = delete;
  ProgramSockets& operator=(const ProgramSockets&) = delete;

  void perform(const Frame& frame);
  bool has_changes() const { return !changed_.empty() || !announcements_.empty(); }
  void add_changes(Frames& frames);

 private:
  // The last two flags are what the supervisor knows.
  struct Connection {
    std::shared_ptr<Socket> socket;
    bool paused = false;   // the supervisor wants no more bytes for now
    bool flushes = false;  // it waits until all that it has sent has arrived
    Socket::State reported = Socket::State::kConnecting;
    bool reported_full = false;
  };

  void listen(std::uint16_t port, std::uint64_t backlog);
  void send_datagram(const Frame& frame);
  void on_datagram(Datagram datagram);
  void dial(const Frame& frame);
  Connection& add(std::uint64_t id, std::shared_ptr<Socket> socket);
  static void report(std::uint64_t id, Connection& connection, Frames& frames);

  Sockets& sockets_;
  NodeId self_;
  std::function<void()> wake_;
  std::map<std::uint64_t, Connection> connections_;
  std::set<std::uint64_t> changed_;
  Frames announcements_;
  std::uint64_t last_accepted_ = 0;
};

}  // namespace synchrodb::sim
