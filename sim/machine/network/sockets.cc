#include "sim/machine/network/sockets.h"

#include "sim/machine/network/wire.h"

namespace synchrodb::sim {
namespace {

// Until a keepalive probe, or the machine that has started again, ends the connection.
constexpr Duration kLongestSilence = seconds(3);

}  // namespace

std::shared_ptr<Socket> Sockets::connect(NodeId from, NodeId to, std::uint16_t port,
                                         bool is_client) {
  const auto wire = std::make_shared<Socket::Wire>(*this, from, to, port, is_client);
  std::shared_ptr<Socket> socket(new Socket(wire, 0, Socket::State::kConnecting));
  wire->send(0, {Socket::Wire::Segment::Kind::kDial});
  return socket;
}

void Sockets::kill(NodeId endpoint, bool power_lost) {
  std::erase_if(listeners_, [endpoint](const auto& one) { return one.first.first == endpoint; });
  if (power_lost && runs_program(endpoint)) {
    unpowered_.insert(endpoint);
    for (const auto& [serial, socket] : open_[endpoint]) socket->vanish();
  }
  for (const auto& [serial, socket] : open_[endpoint]) {
    socket->die(power_lost ? socket->wire_->random.between(Duration{}, kLongestSilence)
                           : Duration{});
  }
}

template <class Predicate>
std::size_t Sockets::reset_those(NodeId endpoint, Predicate is_struck) {
  std::size_t count = 0;
  for (const auto& [serial, socket] : open_[endpoint]) {
    if (socket->broken() || !is_struck(*socket)) continue;
    socket->reset();
    ++count;
  }
  return count;
}

std::size_t Sockets::reset_connections(NodeId node, bool peers) {
  return reset_those(node, [peers](const Socket& one) { return peers || one.wire_->is_client; });
}

std::size_t Sockets::reset_accepted(NodeId endpoint) {
  return reset_those(endpoint, [](const Socket& one) { return one.side_ == 1; });
}

}  // namespace synchrodb::sim
