#include "sim/systems/programs/program_sockets.h"

#include <sstream>
#include <utility>

namespace synchrodb::sim {
namespace {

NodeId machine_at(std::uint32_t address) {
  return NodeId{std::uint32_t{address - kMachineNetwork}};
}

std::uint32_t address_of(NodeId machine) {
  return static_cast<std::uint32_t>(kMachineNetwork + machine.value);
}

}  // namespace

TcpLimits parse_limits(const std::string& numbers) {
  std::istringstream stream(numbers);
  const auto next = [&] {
    std::int64_t number = 0;
    stream >> number;
    return number;
  };
  TcpLimits limits{seconds(next()), seconds(next()), next(), milliseconds(next()), next()};
  if (const std::int64_t bytes = next()) limits.send_buffer = static_cast<std::size_t>(bytes);
  return limits;
}

ProgramSockets::ProgramSockets(Sockets& sockets, NodeId self, std::function<void()> wake)
    : sockets_(sockets), self_(self), wake_(std::move(wake)) {
  sockets_.power_on(self_);
  sockets_.take_datagrams(self_, [this](Datagram datagram) { on_datagram(std::move(datagram)); });
}

void ProgramSockets::perform(const Frame& frame) {
  const auto port = static_cast<std::uint16_t>(frame.number);
  if (frame.kind == Frame::Kind::kListen) return listen(port, frame.id);
  if (frame.kind == Frame::Kind::kAccepted) return sockets_.note_accepted(self_, port);
  if (frame.kind >= Frame::Kind::kUdpPort) return send_datagram(frame);
  if (frame.kind == Frame::Kind::kUnlisten) return sockets_.unlisten(self_, port);
  if (frame.kind == Frame::Kind::kDial) return dial(frame);
  const auto found = connections_.find(frame.id);
  if (found == connections_.end()) return;  // it broke while the frame was made
  Socket& socket = *found->second.socket;
  switch (frame.kind) {
    case Frame::Kind::kData:
      socket.send(frame.data);
      if (socket.room() == 0) changed_.insert(frame.id);
      return;
    case Frame::Kind::kEnd:
      return socket.end();
    case Frame::Kind::kLimits:
      return socket.set_limits(parse_limits(frame.data));
    case Frame::Kind::kFlush:
      found->second.flushes = found->second.reported_full = true;
      changed_.insert(frame.id);
      return;
    case Frame::Kind::kFull:
    case Frame::Kind::kDrained:
      found->second.paused = frame.kind == Frame::Kind::kFull;
      changed_.insert(frame.id);
      return;
    default:
      socket.on_change = nullptr;
      if (frame.kind == Frame::Kind::kReset) socket.reset();
      changed_.erase(frame.id);
      connections_.erase(found);
  }
}

void ProgramSockets::listen(std::uint16_t port, std::uint64_t backlog) {
  const auto accept = [this, port](std::shared_ptr<Socket> socket) {
    last_accepted_ += 2;
    announcements_.push_back({Frame::Kind::kIncoming, last_accepted_, port,
                              format_address(address_of(socket->peer())), 0,
                              socket->port_of_dialler()});
    add(last_accepted_, std::move(socket)).reported = Socket::State::kOpen;
    wake_();
  };
  sockets_.listen(self_, port, accept, backlog);
}

void ProgramSockets::send_datagram(const Frame& frame) {
  if (frame.kind == Frame::Kind::kUdpPort) return;
  const NodeId peer = machine_at(address_of_peer(frame.number));
  const bool is_refusal = frame.kind == Frame::Kind::kUnreachable;
  if (peer != self_ && sockets_.has_endpoint(peer)) {
    sockets_.send_datagram(peer,
                           {self_, static_cast<std::uint16_t>(frame.id),
                            static_cast<std::uint16_t>(frame.number), frame.data, is_refusal});
  } else if (!is_refusal) {
    announcements_.push_back({Frame::Kind::kUnreachable, frame.id, frame.number});
  }
}

void ProgramSockets::on_datagram(Datagram datagram) {
  announcements_.push_back(
      {datagram.is_refusal ? Frame::Kind::kUnreachable : Frame::Kind::kDatagram, datagram.to_port,
       pack_peer(address_of(datagram.from), datagram.from_port), std::move(datagram.bytes)});
  wake_();
}

// The supervisor itself connects to what listens on its own machine.
void ProgramSockets::dial(const Frame& frame) {
  const NodeId peer = machine_at(parse_address(frame.data));
  if (peer == self_ || !sockets_.has_endpoint(peer)) {
    return announcements_.push_back({Frame::Kind::kRefused, frame.id});
  }
  add(frame.id, sockets_.connect(self_, peer, static_cast<std::uint16_t>(frame.number), false))
      .socket->tell_port(static_cast<std::uint16_t>(frame.length));
}

ProgramSockets::Connection& ProgramSockets::add(std::uint64_t id, std::shared_ptr<Socket> socket) {
  socket->on_change = [this, id] {
    changed_.insert(id);
    wake_();
  };
  return connections_.emplace(id, Connection{std::move(socket)}).first->second;
}

void ProgramSockets::add_changes(Frames& frames) {
  for (Frame& frame : std::exchange(announcements_, {})) frames.push_back(std::move(frame));
  for (const std::uint64_t id : std::exchange(changed_, {})) {
    Connection& connection = connections_.at(id);
    report(id, connection, frames);
    if (connection.socket->broken()) connections_.erase(id);
  }
}

void ProgramSockets::report(std::uint64_t id, Connection& connection, Frames& frames) {
  using State = Socket::State;
  Socket& socket = *connection.socket;
  if (socket.state() == State::kConnecting) return;
  if (socket.state() == State::kRefused) return frames.push_back({Frame::Kind::kRefused, id});
  if (connection.reported == State::kConnecting && socket.state() != State::kTimedOut) {
    frames.push_back({Frame::Kind::kConnected, id});
    connection.reported = State::kOpen;
  }
  if (socket.has_input() && (!connection.paused || socket.broken())) {
    frames.push_back({Frame::Kind::kData, id, 0, socket.read_all()});
  }
  if (socket.state() == State::kTimedOut) return frames.push_back({Frame::Kind::kTimedOut, id});
  if (socket.broken()) return frames.push_back({Frame::Kind::kReset, id});
  if (!socket.has_input() && std::exchange(connection.reported, socket.state()) != socket.state()) {
    frames.push_back({Frame::Kind::kEnd, id});
  }
  const bool full = connection.flushes ? socket.awaits_delivery() : socket.room() == 0;
  if (std::exchange(connection.reported_full, full) != full) {
    frames.push_back({full ? Frame::Kind::kFull : Frame::Kind::kDrained, id});
  }
}

}  // namespace synchrodb::sim
