#include "sim/systems/programs/supervisor/network/udp.h"

#include <netinet/in.h>

#include <algorithm>

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kMaxDatagramBytes = 65'507;
// What the kernel counts against the receive buffer besides a datagram's bytes.
constexpr std::size_t kDatagramOverhead = 768;

// The simulator knows no IPv6, so the tester's servers answer for ::1 from 127.0.0.1.
bool is_connected_to(const Socket& socket, Endpoint peer) {
  return socket.state == Socket::State::kOpen && socket.remote.address == peer.address &&
         socket.remote.port == peer.port;
}

}  // namespace

void Udp::bind(Socket& socket, Endpoint local) {
  table_.bind(socket, local);
  if (local.port != 0) outbox_.push_back({Frame::Kind::kUdpPort, local.port});
}

void Udp::connect(Socket& socket, Endpoint remote) {
  if (remote.address == INADDR_ANY) remote.address = INADDR_LOOPBACK;
  disconnect(socket);
  if (socket.local.port == 0) table_.bind(socket, socket.local);
  socket.local = table_.source_for(socket, remote);
  socket.remote = remote;
  socket.state = Socket::State::kOpen;
}

void Udp::disconnect(Socket& socket) {
  if (std::exchange(socket.state, Socket::State::kNew) != Socket::State::kOpen) return;
  const bool is_v6 = socket.bound.port != 0 ? socket.bound.is_v6 : socket.family == AF_INET6;
  socket.local = {socket.bound.address, socket.local.port, is_v6};
}

void Udp::send(Socket& socket, Endpoint target, std::string bytes, HeaderFields header) {
  if (target.port == 0) throw CallError{EINVAL};
  if (bytes.size() > kMaxDatagramBytes) throw CallError{EMSGSIZE};
  if (target.address == INADDR_ANY) target.address = INADDR_LOOPBACK;
  if (socket.local.port == 0) table_.bind(socket, socket.local);
  Datagram datagram{table_.source_for(socket, target), target, std::move(bytes), header};
  if (table_.is_own(target.address)) {
    if (deliver(datagram)) return;
    if (!table_.opens_loopback()) return on_unreachable(socket.local.port, target, "");
  }
  outbox_.push_back({Frame::Kind::kDatagram, socket.local.port,
                     sim::pack_peer(target.address, target.port), std::move(datagram.bytes)});
}

void Udp::receive(const Frame& frame) {
  const auto port = static_cast<std::uint16_t>(frame.id);
  const Endpoint peer{sim::address_of_peer(frame.number), static_cast<std::uint16_t>(frame.number)};
  if (frame.kind == Frame::Kind::kUnreachable) return on_unreachable(port, peer, frame.data);
  for (const Endpoint entrance : table_.entrances(port)) {
    const Endpoint from{entrance.is_v6 ? INADDR_LOOPBACK : peer.address, peer.port, entrance.is_v6};
    if (deliver({from, entrance, frame.data})) return;
  }
  outbox_.push_back({Frame::Kind::kUnreachable, frame.id, frame.number});
}

// A connected socket comes first, and then one with an address of its own. Each sender stays with
// one of those that share a port.
bool Udp::deliver(const Datagram& datagram) {
  std::vector<Socket*> takers = table_.at_port(datagram.to.port);
  std::erase_if(takers, [&](const Socket* each) {
    return !each->is_udp || !each->takes(datagram.to) ||
           (each->state == Socket::State::kOpen && !is_connected_to(*each, datagram.from));
  });
  if (takers.empty()) return false;
  const auto rank = [](const Socket* each) {
    return std::pair(each->state == Socket::State::kOpen, each->local.address != INADDR_ANY);
  };
  const auto best = rank(std::ranges::max(takers, {}, rank));
  std::erase_if(takers, [&](const Socket* each) { return rank(each) != best; });
  const bool shares = takers.back()->options.is_on(SOL_SOCKET, SO_REUSEPORT);
  Socket& socket = *(shares ? takers[(datagram.from.address + datagram.from.port) % takers.size()]
                            : takers.back());
  if (socket.queued_bytes > socket.receive_buffer()) return true;
  socket.queued_bytes += datagram.bytes.size() + kDatagramOverhead;
  socket.datagrams.push_back(datagram);
  socket.show(true);
  return true;
}

void Udp::pop(Socket& socket) {
  socket.queued_bytes -= socket.datagrams.front().bytes.size() + kDatagramOverhead;
  socket.datagrams.pop_front();
}

void Udp::on_unreachable(std::uint16_t port, Endpoint target, const std::string& missing) {
  for (Socket* socket : table_.at_port(port)) {
    if (!socket->is_udp) continue;
    if (!missing.empty())
      refusals_.record(socket->last_sender, Refusal::kProbe, "a datagram to " + missing);
    if (!is_connected_to(*socket, target)) continue;
    socket->error = ECONNREFUSED;
    socket->show(true);
  }
}

}  // namespace synchrodb::supervisor
