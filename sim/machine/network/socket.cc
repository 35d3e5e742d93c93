#include "sim/machine/network/socket.h"

#include <algorithm>

#include "sim/machine/network/wire.h"

namespace synchrodb::sim {

Socket::Socket(std::shared_ptr<Wire> wire, std::size_t side, State state)
    : wire_(std::move(wire)), side_(side), serial_(++wire_->sockets.last_serial_), state_(state) {
  Wire::End& own = wire_->ends[side_];
  own.socket = this;
  own.power_losses = wire_->sockets.power_losses_[own.endpoint];
  wire_->sockets.open_[own.endpoint].emplace(serial_, this);
}

Socket::~Socket() {
  on_change = nullptr;
  if (has_input()) reset();
  end();
  Wire::End& own = wire_->ends[side_];
  own.socket = nullptr;
  wire_->sockets.open_[own.endpoint].erase(serial_);
}

NodeId Socket::peer() const {
  return wire_->ends[1 - side_].endpoint;
}

std::uint16_t Socket::port() const {
  return wire_->port;
}

std::uint16_t Socket::port_of_dialler() const {
  return wire_->port_of_dialler;
}

void Socket::tell_port(std::uint16_t port) {
  wire_->port_of_dialler = port;
}

std::uint64_t Socket::number() const {
  return wire_->number;
}

void Socket::send(std::string_view bytes) {
  if (!broken() && !ended_ && !bytes.empty()) wire_->send_bytes(side_, bytes);
}

void Socket::send_value(std::any value, std::optional<PacketKind> shown, std::size_t bytes) {
  if (broken() || ended_) return;
  wire_->send(side_, {Wire::Segment::Kind::kValue, {}, std::move(value), shown}, bytes);
}

std::size_t Socket::room() const {
  const Socket* other = wire_->ends[1 - side_].socket;
  const std::size_t held =
      wire_->ends[side_].outgoing_bytes + (other != nullptr ? other->input_.size() : 0);
  const std::size_t buffers =
      std::min(wire_->sockets.options_.buffer_bytes, wire_->ends[side_].limits.send_buffer);
  return buffers - std::min(held, buffers);
}

void Socket::end() {
  if (!broken() && !std::exchange(ended_, true)) wire_->send(side_, {Wire::Segment::Kind::kEnd});
}

void Socket::reset() {
  if (broken()) return;
  die({});
  changed();
}

void Socket::set_limits(const TcpLimits& limits) {
  wire_->set_limits(side_, limits);
}

bool Socket::awaits_delivery() {
  Wire::End& own = wire_->ends[side_];
  own.awaits_delivery = !own.outgoing.empty();
  return own.awaits_delivery;
}

void Socket::die(Duration silence) {
  if (broken()) return;
  vanish();
  wire_->send(side_, {Wire::Segment::Kind::kReset}, 0, silence);
}

void Socket::vanish() {
  if (!broken()) state_ = State::kReset;
  wire_->stop_retransmitting(side_);
}

std::size_t Socket::read(char* buffer, std::size_t size) {
  Socket* const other = wire_->ends[1 - side_].socket;
  const bool was_full = other != nullptr && other->room() == 0;
  const std::size_t bytes = input_.copy(buffer, size);
  input_.erase(0, bytes);
  if (was_full) other->changed();
  return bytes;
}

std::string Socket::read_all() {
  std::string bytes(input_.size(), '\0');
  read(bytes.data(), bytes.size());
  return bytes;
}

std::any Socket::receive(Fibers& fibers, Instant deadline) {
  await(fibers, deadline, [this] { return !values_.empty() || over(); });
  if (values_.empty()) return {};
  std::any value = std::move(values_.front());
  values_.pop_front();
  return value;
}

bool Socket::peer_is_gone() const {
  const Socket* other = wire_->ends[1 - side_].socket;
  return other == nullptr || other->broken();
}

bool Socket::in_transit() const {
  return !wire_->ends[0].outgoing.empty() || !wire_->ends[1].outgoing.empty();
}

bool Socket::blocked() const {
  Network& network = wire_->sockets.network_;
  const NodeId self = wire_->ends[side_].endpoint;
  return network.blocks(self, peer()) || network.blocks(peer(), self);
}

bool Socket::park(Fibers& fibers, Instant deadline) {
  const std::pair waiter(&fibers, fibers.current());
  waiters_.push_back(waiter);
  struct Leaving {
    ~Leaving() { std::erase(socket.waiters_, who); }
    Socket& socket;
    std::pair<Fibers*, Fiber*> who;
  } const leaving{*this, waiter};
  return fibers.park(deadline);
}

void Socket::changed() {
  for (const auto& [fibers, fiber] : waiters_) fibers->wake(fiber);
  if (on_change) on_change();
}

}  // namespace synchrodb::sim
