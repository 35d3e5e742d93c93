#include "sim/machine/network/sockets.h"

#include <algorithm>

#include "base/hash.h"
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

void Sockets::listen(NodeId node, std::uint16_t port, Accept accept, std::uint64_t backlog) {
  Listener& listener = listeners_[{node, port}];
  listener.accept = std::move(accept);
  listener.backlog = backlog;
}

void Sockets::note_accepted(NodeId node, std::uint16_t port) {
  const auto found = listeners_.find({node, port});
  if (found != listeners_.end() && found->second.waiting > 0) --found->second.waiting;
}

bool Sockets::has_full_backlog(NodeId node, std::uint16_t port) const {
  const auto found = listeners_.find({node, port});
  return found != listeners_.end() && found->second.waiting >= found->second.backlog;
}

void Sockets::kill(NodeId endpoint, bool power_lost) {
  std::erase_if(listeners_, [endpoint](const auto& one) { return one.first.first == endpoint; });
  receivers_.erase(endpoint);
  if (runs_program(endpoint)) {
    if (!power_lost) return;
    unpowered_.insert(endpoint);
    for (const auto& [serial, socket] : open_[endpoint]) socket->vanish();
    ++power_losses_[endpoint];
    return;
  }
  for (const auto& [serial, socket] : open_[endpoint]) {
    socket->die(power_lost ? socket->wire_->random.between(Duration{}, kLongestSilence)
                           : Duration{});
  }
}

TrueTime Sockets::last_retransmission() const {
  TrueTime last = kernel_.now();
  for (const auto& [endpoint, sockets] : open_) {
    for (const auto& [serial, socket] : sockets) {
      for (std::size_t side = 0; const Socket::Wire::End& end : socket->wire_->ends) {
        if (end.held_since && !socket->broken() && socket->wire_->is_open(side))
          last = std::max(last, end.outgoing.front().due);
        ++side;
      }
    }
  }
  return last;
}

void Sockets::send_datagram(NodeId to, const Datagram& datagram) {
  const std::pair link(datagram.from, to);
  if (!datagram_noise_.contains(link))
    datagram_noise_.emplace(link, streams_.stream("datagram", datagram.from.value, to.value));
  for (const Duration delay : network_.datagram_delays(datagram.from, to, datagram.bytes.size(),
                                                       datagram_noise_.at(link))) {
    kernel_.after(delay,
                  [this, to, copy = std::make_shared<Datagram>(datagram)] { deliver(to, *copy); });
  }
}

void Sockets::deliver(NodeId to, const Datagram& datagram) {
  if (network_.blocks(datagram.from, to)) return network_.count_blocked_segment(datagram.from, to);
  kernel_.feed(DigestKind::kDeliver, datagram.from.value << 32 | to.value,
               stable_hash(datagram.bytes));
  if (const auto found = receivers_.find(to); found != receivers_.end()) found->second(datagram);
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
