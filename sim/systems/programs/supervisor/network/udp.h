// A machine's end of UDP. Datagrams within the machine never leave it.
#pragma once

#include <string>

#include "sim/systems/programs/supervisor/network/socket_table.h"
#include "sim/systems/programs/supervisor/threads/refusals.h"

namespace synchrodb::supervisor {

class Udp {
 public:
  // All outlive this.
  Udp(SocketTable& table, Refusals& refusals, Frames& outbox)
      : table_(table), refusals_(refusals), outbox_(outbox) {}

  // A frame of the simulator.
  void receive(const Frame& frame);

  // ---- What programs ask for. These throw CallError.
  void bind(Socket& socket, Endpoint local);
  void connect(Socket& socket, Endpoint remote);
  static void disconnect(Socket& socket);
  void send(Socket& socket, Endpoint target, std::string bytes, HeaderFields header);
  // Removes the first datagram.
  static void pop(Socket& socket);

 private:
  // False: no socket takes it.
  bool deliver(const Datagram& datagram);
  void on_unreachable(std::uint16_t port, Endpoint target, const std::string& missing);

  SocketTable& table_;
  Refusals& refusals_;
  Frames& outbox_;
};

}  // namespace synchrodb::supervisor
