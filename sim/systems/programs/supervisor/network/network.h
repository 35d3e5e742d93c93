// A machine's sockets, with both protocols.
#pragma once

#include "sim/systems/programs/supervisor/network/tcp.h"
#include "sim/systems/programs/supervisor/network/udp.h"

namespace synchrodb::supervisor {

struct Network {
  // `opens_loopback`: other machines reach what is bound only to the loopback.
  Network(std::uint32_t address, bool opens_loopback, const Clock& clock, Refusals& refusals,
          Frames& outbox)
      : table(address, opens_loopback, clock),
        tcp(table, clock, outbox),
        udp(table, refusals, outbox) {}

  // A frame of the simulator.
  void receive(const Frame& frame) {
    frame.kind >= Frame::Kind::kUdpPort ? udp.receive(frame) : tcp.receive(frame);
  }

  // A program's close() passes without a stop, so the supervisor learns of it only here.
  void notice_closes() {
    for (std::vector<SocketPointer> closed; !(closed = table.take_closed()).empty();) {
      for (const SocketPointer& socket : closed) close(*socket);
    }
  }

  // As when all processes are killed.
  void close_all() {
    for (const auto& [id, socket] : auto(table.all())) {
      if (socket->state == Socket::State::kListening) close(*socket);
    }
    for (const auto& [id, socket] : auto(table.all())) close(*socket);
  }

  SocketTable table;
  Tcp tcp;
  Udp udp;

 private:
  void close(Socket& socket) { socket.is_udp ? table.remove(socket) : tcp.close(socket); }
};

}  // namespace synchrodb::supervisor
