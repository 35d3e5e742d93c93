// When a connection of a program retransmits, probes and gives up, as Linux does it (tcp(7)).
#include <algorithm>
#include <utility>

#include "sim/machine/network/wire.h"

namespace synchrodb::sim {
namespace {

constexpr Duration kLongestBackOff = seconds(120);
// These follow from tcp_retries2, and from tcp_orphan_retries for a socket that is closed.
constexpr Duration kPatience = milliseconds(924'600);
constexpr Duration kPatienceOfOrphan = milliseconds(102'200);
// Linux dials five times at intervals of a second, and only then doubles the interval.
constexpr Duration kSynInterval = seconds(1);
constexpr Duration kSynHeadStart = seconds(3);
constexpr std::int64_t kSynDoublings = 7;

// For how long so many retries take if each waits twice as long as the one before.
Duration patience_of_dial(std::int64_t retries) {
  const std::int64_t doubling = std::min(retries + 1, kSynDoublings);
  return seconds((std::int64_t{1} << doubling) - 1) + kLongestBackOff * (retries + 1 - doubling);
}

}  // namespace

bool Socket::Wire::passes(std::size_t side) const {
  const NodeId to = ends[1 - side].endpoint;
  return !sockets.network_.blocks(ends[side].endpoint, to) && !sockets.unpowered_.contains(to);
}

bool Socket::Wire::is_open(std::size_t side) const {
  const bool dials = ends[side].outgoing.front().kind == Segment::Kind::kDial;
  return passes(side) && !(dials && sockets.has_full_backlog(ends[1].endpoint, port));
}

void Socket::Wire::back_off(std::size_t side) {
  End& end = ends[side];
  const TrueTime now = sockets.kernel_.now();
  Segment& held = end.outgoing.front();
  held.due = now + kRetransmission;
  if (!has_program_) return;
  if (!end.retransmits) discard(side);
  if (end.outgoing.empty()) return;
  if (!end.held_since) end.held_since = now;
  const Duration waited = now - *end.held_since;

  // Whichever half of the handshake is lost, it is the dialler that tries again.
  const bool is_handshake = held.kind <= Segment::Kind::kRefuse;
  const std::size_t waiter = is_handshake ? 0 : side;
  const TcpLimits& limits = ends[waiter].limits;
  const bool has_user_timeout = limits.user_timeout != Duration{};
  const Duration patience = has_user_timeout        ? limits.user_timeout
                            : is_handshake          ? patience_of_dial(limits.syn_retries)
                            : end.socket == nullptr ? kPatienceOfOrphan
                                                    : kPatience;
  if (waited >= patience) {
    time_out(waiter);
    return discard(side);
  }
  const Duration interval = is_handshake
                                ? std::clamp(waited - kSynHeadStart, kSynInterval, kLongestBackOff)
                                : std::clamp(waited, kRetransmission, kLongestBackOff);
  held.due = now + (has_user_timeout ? std::min(interval, patience - waited) : interval);
}

// The answer to a dial stays while the dialler waits for it, since its retries would get a new one.
void Socket::Wire::discard(std::size_t side) {
  End& end = ends[side];
  end.outgoing_bytes = 0;
  if (side == 1 && ends[0].socket != nullptr && ends[0].socket->state_ == State::kConnecting) {
    end.outgoing.resize(std::min<std::size_t>(end.outgoing.size(), 1));
    return;
  }
  end.outgoing.clear();
  end.held_since.reset();
  ++end.discards;
}

void Socket::Wire::stop_retransmitting(std::size_t side) {
  ends[side].retransmits = false;
  if (ends[side].held_since) discard(side);
}

void Socket::Wire::time_out(std::size_t side) {
  stop_retransmitting(side);
  Socket* const socket = ends[side].socket;
  if (socket == nullptr || socket->broken()) return;
  socket->state_ = State::kTimedOut;
  socket->changed();
}

// A link that is cut in one direction passes the bytes, and loses their acknowledgement.
void Socket::Wire::note_delivery(std::size_t side) {
  End& end = ends[side];
  Kernel& kernel = sockets.kernel_;
  end.held_since.reset();
  ends[1 - side].last_heard = kernel.now();
  ends[1 - side].unanswered_probes = 0;
  if (passes(1 - side)) {
    end.last_heard = kernel.now();
  } else if (end.limits.user_timeout != Duration{} &&
             !std::exchange(end.awaits_acknowledgement, true)) {
    kernel.after(end.limits.user_timeout, [self = shared_from_this(), side, sent = kernel.now()] {
      self->ends[side].awaits_acknowledgement = false;
      if (self->ends[side].last_heard <= sent && !self->passes(1 - side)) self->time_out(side);
    });
  }
}

// ---- Keepalive.

void Socket::Wire::set_limits(std::size_t side, const TcpLimits& limits) {
  End& end = ends[side];
  const Duration before = std::exchange(end.limits, limits).keepalive_idle;
  if (before == limits.keepalive_idle) return;
  ++end.keepalive_timers;
  if (limits.keepalive_idle != Duration{})
    probe_at(side, sockets.kernel_.now() + limits.keepalive_idle);
}

void Socket::Wire::probe_at(std::size_t side, TrueTime time) {
  sockets.kernel_.at(time, [weak = weak_from_this(), side, timer = ends[side].keepalive_timers] {
    const std::shared_ptr<Wire> self = weak.lock();
    if (self != nullptr && self->ends[side].keepalive_timers == timer) self->probe(side);
  });
}

void Socket::Wire::probe(std::size_t side) {
  End& end = ends[side];
  if (end.socket == nullptr || end.socket->broken()) return;
  const TcpLimits& limits = end.limits;
  const TrueTime now = sockets.kernel_.now();
  const Duration silence = now - end.last_heard;
  if (silence < limits.keepalive_idle)
    return probe_at(side, end.last_heard + limits.keepalive_idle);
  if (!end.outgoing.empty() || end.socket->state_ == State::kConnecting)
    return probe_at(side, now + limits.keepalive_idle);
  const bool is_over = limits.user_timeout != Duration{}
                           ? end.unanswered_probes > 0 && silence >= limits.user_timeout
                           : end.unanswered_probes >= limits.keepalive_probes;
  if (is_over) return time_out(side);
  if (!passes(side) || !passes(1 - side)) {
    sockets.network_.count_blocked_segment(end.endpoint, ends[1 - side].endpoint);
    sockets.network_.count_blocked_segment(ends[1 - side].endpoint, end.endpoint);
    ++end.unanswered_probes;
    return probe_at(side, now + limits.keepalive_interval);
  }
  end.last_heard = now;
  end.unanswered_probes = 0;
  if (end.socket->peer_is_gone() && ends[1 - side].outgoing.empty())
    send(1 - side, {Segment::Kind::kReset});
  probe_at(side, now + limits.keepalive_idle);
}

}  // namespace synchrodb::sim
