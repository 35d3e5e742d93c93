#include "sim/machine/network/wire.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"

namespace synchrodb::sim {

Socket::Wire::Wire(Sockets& its_sockets, NodeId from, NodeId to, std::uint16_t its_port,
                   bool from_client)
    : sockets(its_sockets),
      port(its_port),
      is_client(from_client),
      number(++sockets.dialled_[from]),
      ends{End{from}, End{to}},
      random(sockets.streams_.stream("connection", from.value, number)),
      has_program_(sockets.runs_program(from) || sockets.runs_program(to)) {}

void Socket::Wire::send_bytes(std::size_t side, std::string_view bytes) {
  constexpr int kMaxCuts = 3;
  const bool split = random.bernoulli(sockets.options_.split_ppm);
  for (int cuts = 0; split && cuts < kMaxCuts && bytes.size() > 1; ++cuts) {
    const std::size_t piece = 1 + random.uniform(bytes.size() - 1);
    send(side, {Segment::Kind::kBytes, std::string(bytes.substr(0, piece))}, piece);
    bytes.remove_prefix(piece);
  }
  const PacketKind shown = side == 0 ? PacketKind::kRequest : PacketKind::kReply;
  send(side, {Segment::Kind::kBytes, std::string(bytes), {}, shown}, bytes.size());
}

void Socket::Wire::send(std::size_t side, Segment segment, std::size_t weight, Duration hold) {
  End& end = ends[side];
  const NodeId to = ends[1 - side].endpoint;
  Network& network = sockets.network_;
  segment.due = sockets.kernel_.now() + hold +
                network.segment_delay(end.endpoint, to, weight, random, has_program_);
  const bool has_data =
      segment.kind == Segment::Kind::kBytes || segment.kind == Segment::Kind::kValue;
  if (has_data && is_client && !suffer_faults(side, segment)) return reset_both();
  if (segment.shown) segment.number = network.show_sent(end.endpoint, to, *segment.shown);
  end.outgoing_bytes += segment.bytes.size();
  end.outgoing.push_back(std::move(segment));
  if (end.outgoing.size() == 1) schedule(side);
}

bool Socket::Wire::suffer_faults(std::size_t side, Segment& segment) {
  if (sockets.faults_.empty()) return true;
  ConnectionFaults faults;
  for (const End& end : ends) {
    const auto found = sockets.faults_.find(end.endpoint);
    if (found == sockets.faults_.end()) continue;
    faults.reset_ppm = std::max(faults.reset_ppm, found->second.reset_ppm);
    faults.stall_ppm = std::max(faults.stall_ppm, found->second.stall_ppm);
    faults.stall = std::max(faults.stall, found->second.stall);
  }
  const auto strikes = [this](FaultKind kind, std::uint64_t ppm) {
    if (ppm == 0) return false;
    sockets.counters_.offer(kind);
    if (!random.bernoulli(ppm)) return false;
    sockets.counters_.apply_and_strike(kind);
    return true;
  };
  if (strikes(FaultKind::kConnectionStall, faults.stall_ppm)) {
    segment.due = segment.due + random.between(Duration{}, faults.stall);
  }
  return side == 0 || !strikes(FaultKind::kConnectionReset, faults.reset_ppm);
}

void Socket::Wire::reset_both() {
  send(0, {Segment::Kind::kReset});
  send(1, {Segment::Kind::kReset});
}

void Socket::Wire::schedule(std::size_t side) {
  sockets.kernel_.at(ends[side].outgoing.front().due,
                     [self = shared_from_this(), side, discards = ends[side].discards] {
                       if (self->ends[side].discards == discards) self->pass_on(side);
                     });
}

// The front segment stays in the queue while it arrives, so that nothing schedules a second event.
void Socket::Wire::pass_on(std::size_t side) {
  End& end = ends[side];
  const TrueTime now = sockets.kernel_.now();
  const NodeId to = ends[1 - side].endpoint;
  // A socket that was closed before its machine lost its power has vanished too.
  if (end.held_since && end.power_losses != sockets.power_losses_[end.endpoint] && accepted_)
    discard(side);
  if (end.outgoing.empty()) return;
  if (!is_open(side)) {
    if (has_program_) sockets.network_.count_blocked_segment(end.endpoint, to);
    // With both sockets closed, nobody would retransmit.
    if (ends[0].socket == nullptr && ends[1].socket == nullptr) return;
    back_off(side);
  } else if (has_program_) {
    note_delivery(side);
  }
  while (!end.outgoing.empty() && end.outgoing.front().due <= now) {
    end.outgoing_bytes -= end.outgoing.front().bytes.size();
    arrive(1 - side, std::move(end.outgoing.front()));
    end.outgoing.pop_front();
  }
  if (!end.outgoing.empty()) return schedule(side);
  if (std::exchange(end.awaits_delivery, false) && end.socket != nullptr) end.socket->changed();
}

void Socket::Wire::arrive(std::size_t side, Segment segment) {
  using Kind = Segment::Kind;
  const NodeId from = ends[1 - side].endpoint;
  const NodeId to = ends[side].endpoint;
  sockets.kernel_.feed(DigestKind::kDeliver, from.value << 32 | to.value,
                       stable_hash(segment.bytes) + static_cast<std::uint64_t>(segment.kind));
  if (segment.kind == Kind::kDial) return accept();
  Socket* const socket = ends[side].socket;
  const bool taken = socket != nullptr && !socket->broken();
  if (segment.shown) sockets.network_.show_arrived(from, to, *segment.shown, segment.number, taken);
  if (!taken) {
    const bool has_data = segment.kind == Kind::kBytes || segment.kind == Kind::kValue;
    if (has_data && accepted_) send(side, {Kind::kReset});
    return;
  }
  switch (segment.kind) {
    case Kind::kBytes:
      socket->input_ += segment.bytes;
      break;
    case Kind::kValue:
      socket->values_.push_back(std::move(segment.value));
      break;
    case Kind::kEnd:
      socket->state_ = State::kEnded;
      break;
    case Kind::kReset:
      socket->state_ = State::kReset;
      break;
    default:
      socket->state_ = segment.kind == Kind::kAccept ? State::kOpen : State::kRefused;
  }
  socket->changed();
}

void Socket::Wire::accept() {
  const auto listener = sockets.listeners_.find({ends[1].endpoint, port});
  accepted_ = listener != sockets.listeners_.end();
  send(1, {accepted_ ? Segment::Kind::kAccept : Segment::Kind::kRefuse});
  if (!accepted_) return;
  ++listener->second.waiting;
  listener->second.accept(std::shared_ptr<Socket>(new Socket(shared_from_this(), 1, State::kOpen)));
}

}  // namespace synchrodb::sim
