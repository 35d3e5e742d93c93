#include "sim/systems/programs/supervisor/network/tcp.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <format>

namespace synchrodb::supervisor {
namespace {

using TcpFrame = Frame::Kind;
using TcpState = Socket::State;

constexpr Nanoseconds kSynInterval = kSecond;
constexpr Nanoseconds kPatienceOfDial = 127 * kSecond;
// A socket is writable while this part of its send buffer is free.
constexpr std::size_t kWritableShare = 3;

Nanoseconds user_timeout(const Socket& socket) {
  return socket.options.value(IPPROTO_TCP, TCP_USER_TIMEOUT) * kMillisecond;
}

// Null: it is on another machine, or gone.
SocketPointer open_peer(const Socket& socket) {
  const SocketPointer peer = socket.local_peer.lock();
  return peer != nullptr && peer->state == TcpState::kOpen ? peer : nullptr;
}

// Between machines, a send buffer is spent until the next turn.
std::size_t free_room(const Socket& socket) {
  const SocketPointer peer = open_peer(socket);
  const std::size_t capacity = socket.send_buffer() + (peer ? peer->receive_buffer() : 0);
  const std::size_t used = peer                 ? peer->inbox.size()
                           : socket.send_paused ? capacity
                                                : socket.sent_in_turn;
  return capacity - std::min(used, capacity);
}

std::string limits_of(const Socket& socket) {
  const auto tcp = [&](int name, int usual) {
    return socket.options.value(IPPROTO_TCP, name, usual);
  };
  const bool probes = socket.options.is_on(SOL_SOCKET, SO_KEEPALIVE);
  const int send_buffer = socket.options.value(SOL_SOCKET, SO_SNDBUF);
  if (!probes && send_buffer + tcp(TCP_USER_TIMEOUT, 0) + tcp(TCP_SYNCNT, 0) == 0) return "";
  return std::format("{} {} {} {} {} {}", probes ? tcp(TCP_KEEPIDLE, 7'200) : 0,
                     tcp(TCP_KEEPINTVL, 75), tcp(TCP_KEEPCNT, 9), tcp(TCP_USER_TIMEOUT, 0),
                     tcp(TCP_SYNCNT, 6), send_buffer);
}

}  // namespace

// ---- Listening.

void Tcp::listen(Socket& socket, int backlog) {
  if (socket.state != TcpState::kNew && socket.state != TcpState::kListening)
    throw CallError{EINVAL};
  if (socket.local.port == 0) table_.bind(socket, socket.local);
  if (socket.state == TcpState::kNew && table_.conflicts(socket)) throw CallError{EADDRINUSE};
  socket.state = TcpState::kListening;
  socket.backlog_limit = std::min<unsigned>(static_cast<unsigned>(backlog), SOMAXCONN) + 1;
  listeners_.emplace(socket.local.port, socket.id);
  const auto takes = [&](Endpoint entrance) { return socket.takes(entrance); };
  if (std::ranges::any_of(table_.entrances(socket.local.port), takes))
    report_listeners(socket.local.port);
}

void Tcp::report_listeners(std::uint16_t port) {
  std::uint64_t backlog = 0;
  for (auto each = listeners_.lower_bound({port, 0});
       each != listeners_.end() && each->first == port; ++each) {
    const SocketPointer listener = table_.by_id(each->second);
    const auto takes = [&](Endpoint entrance) { return listener->takes(entrance); };
    if (std::ranges::any_of(table_.entrances(port), takes)) backlog += listener->backlog_limit;
  }
  outbox_.push_back({backlog > 0 ? TcpFrame::kListen : TcpFrame::kUnlisten, backlog, port});
}

// Listeners that share a port take turns. One with an address of its own comes first.
Socket* Tcp::choose_listener(Endpoint target) {
  std::vector<Socket*> found;
  for (auto each = listeners_.lower_bound({target.port, 0});
       each != listeners_.end() && each->first == target.port; ++each) {
    Socket* listener = table_.by_id(each->second).get();
    if (listener->takes(target)) found.push_back(listener);
  }
  const auto is_wildcard = [](const Socket* each) { return each->local.address == INADDR_ANY; };
  if (!std::ranges::all_of(found, is_wildcard)) std::erase_if(found, is_wildcard);
  return found.empty() ? nullptr : found[++connections_taken_ % found.size()];
}

Socket& Tcp::enqueue(Socket& listener, std::uint64_t id, Endpoint local, Endpoint remote) {
  Socket& accepted = *listener.backlog.emplace_back(table_.add(listener.family, SOCK_STREAM, id));
  accepted.state = TcpState::kOpen;
  accepted.options = listener.options;
  accepted.local = accepted.bound = local;
  accepted.remote = remote;
  accepted.connect_has_returned = true;
  table_.hold_port(accepted);
  listener.show(true);
  return accepted;
}

void Tcp::on_incoming(const Frame& frame) {
  const auto port =
      frame.length != 0 ? static_cast<std::uint16_t>(frame.length) : table_.free_port();
  for (const Endpoint local : table_.entrances(static_cast<std::uint16_t>(frame.number))) {
    if (Socket* listener = choose_listener(local)) {
      const std::uint32_t peer = local.is_v6 ? INADDR_LOOPBACK : sim::parse_address(frame.data);
      return on_option(enqueue(*listener, frame.id, local, {peer, port, local.is_v6}));
    }
  }
  outbox_.push_back({TcpFrame::kReset, frame.id});
  outbox_.push_back({TcpFrame::kAccepted, 0, frame.number});
}

void Tcp::pop_backlog(Socket& listener) {
  if (!listener.backlog.front()->is_local)
    outbox_.push_back({TcpFrame::kAccepted, 0, listener.local.port});
  listener.backlog.pop_front();
}

void Tcp::stop_listening(Socket& listener) {
  listeners_.erase({listener.local.port, listener.id});
  for (; !listener.backlog.empty(); pop_backlog(listener)) {
    if (listener.backlog.front()->state == TcpState::kOpen) abort(*listener.backlog.front(), 0);
  }
  report_listeners(listener.local.port);
  finish(listener, 0);
  listener.may_begin_again = true;
}

// ---- Connecting.

void Tcp::connect(Socket& socket, Endpoint remote) {
  if (remote.address == INADDR_ANY) remote.address = INADDR_LOOPBACK;
  if (socket.local.port == 0) socket.local.port = table_.free_port();
  socket.local = table_.source_for(socket, remote);
  socket.remote = remote;
  socket.state = TcpState::kConnecting;
  socket.dialled_at = clock_.now();
  // The tester may have a server at an address of the loopback.
  socket.is_local = table_.is_own(remote.address) &&
                    (!table_.opens_loopback() || choose_listener(remote) != nullptr);
  if (socket.is_local) return dial_within(socket);
  outbox_.push_back({TcpFrame::kDial, socket.id, remote.port, sim::format_address(remote.address),
                     0, socket.local.port});
  on_option(socket);
}

void Tcp::dial_within(Socket& socket) {
  Socket* listener = choose_listener(socket.remote);
  if (listener == nullptr) return finish(socket, ECONNREFUSED);
  if (listener->backlog.size() >= listener->backlog_limit) {
    const Nanoseconds patience = user_timeout(socket) != 0 ? user_timeout(socket) : kPatienceOfDial;
    if (clock_.now() - socket.dialled_at >= patience) return finish(socket, ETIMEDOUT);
    timers_[socket.id] = clock_.now() + kSynInterval;
    return;
  }
  Socket& accepted = enqueue(*listener, 0, socket.remote, socket.local);
  accepted.is_local = true;
  accepted.local_peer = socket.weak_from_this();
  socket.local_peer = accepted.weak_from_this();
  socket.state = TcpState::kOpen;
  socket.show();
}

void Tcp::on_option(Socket& socket) {
  const bool is_connected =
      socket.state == TcpState::kOpen || socket.state == TcpState::kConnecting;
  if (!is_connected || socket.is_local) return;
  std::string limits = limits_of(socket);
  if (std::exchange(socket.reported_limits, limits) != limits)
    outbox_.push_back({TcpFrame::kLimits, socket.id, 0, limits.empty() ? "0 75 9 0 6 0" : limits});
}

// ---- Sending.

// A socket that has shown itself writable takes something, whatever the simulator has said since.
std::size_t Tcp::room(const Socket& socket) {
  return std::max(free_room(socket),
                  socket.is_writable ? socket.send_buffer() / kWritableShare : 0);
}

std::size_t Tcp::unsent(const Socket& socket) {
  if (const SocketPointer peer = open_peer(socket))
    return peer->inbox.size() - std::min(peer->inbox.size(), peer->receive_buffer());
  return socket.send_paused ? socket.send_buffer() : 0;
}

void Tcp::send(Socket& socket, std::string bytes) {
  if (bytes.empty()) return;
  if (!socket.is_local) {
    if (socket.sent_in_turn == 0) senders_.push_back(socket.id);
    socket.sent_in_turn += bytes.size();
    outbox_.push_back({TcpFrame::kData, socket.id, 0, std::move(bytes)});
  } else if (const SocketPointer peer = open_peer(socket)) {
    on_data(*peer, bytes);
  } else {
    on_reset(socket);
  }
  if (socket.state != TcpState::kOpen) return;
  socket.is_writable = false;
  on_room(socket, false);
  throttled_ = throttled_ || (!socket.is_writable && !socket.is_local && !socket.send_paused);
}

void Tcp::send_urgent(const Socket& socket, char byte) {
  const SocketPointer peer = open_peer(socket);
  if (peer == nullptr) return;
  peer->urgent_byte = byte;
  peer->bytes_before_urgent = peer->inbox.size();
  if (peer->options.is_on(SOL_SOCKET, SO_OOBINLINE)) peer->inbox.append({&byte, 1});
  peer->show(true);
}

// TCP_USER_TIMEOUT also limits for how long the peer may leave its window closed.
void Tcp::on_room(Socket& socket, bool has_progressed) {
  if (socket.state != TcpState::kOpen) return;
  if (!socket.is_writable && free_room(socket) >= socket.send_buffer() / kWritableShare) {
    socket.is_writable = true;
    socket.show();
  }
  if (has_progressed) timers_.erase(socket.id);
  if (user_timeout(socket) != 0 && unsent(socket) > 0)
    timers_.try_emplace(socket.id, clock_.now() + user_timeout(socket));
}

void Tcp::begin_turn() {
  throttled_ = false;
  for (const std::uint64_t id : std::exchange(senders_, {})) {
    if (const SocketPointer socket = table_.by_id(id)) {
      socket->sent_in_turn = 0;
      on_room(*socket, false);
    }
  }
}

Nanoseconds Tcp::next_deadline() const {
  Nanoseconds next = kNever;
  for (const auto& [id, time] : timers_) next = std::min(next, time);
  return next;
}

void Tcp::fire_due() {
  if (next_deadline() > clock_.now()) return;
  for (const auto& [id, time] : auto(timers_)) {
    if (time <= clock_.now() && timers_.erase(id) != 0) on_timer(*table_.by_id(id));
  }
}

void Tcp::on_timer(Socket& socket) {
  if (socket.state == TcpState::kConnecting) return dial_within(socket);
  if (unsent(socket) > 0) abort(socket, ETIMEDOUT);
}

// ---- Receiving.

void Tcp::receive(const Frame& frame) {
  if (frame.kind == TcpFrame::kIncoming) return on_incoming(frame);
  const SocketPointer socket = table_.by_id(frame.id);
  if (socket == nullptr) return;
  switch (frame.kind) {
    case TcpFrame::kConnected:
      socket->state = TcpState::kOpen;
      return socket->show();
    case TcpFrame::kRefused:
      return finish(*socket, ECONNREFUSED);
    case TcpFrame::kTimedOut:
      return finish(*socket, ETIMEDOUT);
    case TcpFrame::kReset:
      return on_reset(*socket);
    case TcpFrame::kFull:
    case TcpFrame::kDrained:
      socket->send_paused = frame.kind == TcpFrame::kFull;
      if (socket->lingers && !socket->send_paused) return stop_lingering(*socket);
      return on_room(*socket, !socket->send_paused);
    case TcpFrame::kData:
      return on_data(*socket, frame.data);
    default:
      return on_fin(*socket);
  }
}

void Tcp::on_data(Socket& socket, std::string_view bytes) {
  if (socket.input_has_ended && socket.output_has_ended) return abort(socket, ECONNRESET);
  socket.inbox.append(bytes);
  socket.show(true);
  consume(socket, 0);
}

void Tcp::consume(Socket& socket, std::size_t count) {
  socket.inbox.take(count);
  if (auto& before = socket.bytes_before_urgent; before && count > 0) {
    before = *before == 0 ? std::nullopt : std::optional(*before - count);
    if (!before) socket.urgent_byte.reset();
  }
  if (socket.state != TcpState::kOpen) return;
  if (const SocketPointer peer = open_peer(socket); peer != nullptr && count > 0)
    on_room(*peer, true);
  const bool is_full = socket.inbox.size() >= socket.receive_buffer();
  if (!socket.is_local && std::exchange(socket.receive_paused, is_full) != is_full)
    outbox_.push_back({is_full ? TcpFrame::kFull : TcpFrame::kDrained, socket.id});
}

// ---- Ending.

void Tcp::on_fin(Socket& socket) {
  socket.received_fin = socket.input_has_ended = true;
  if (!socket.output_has_ended || socket.lingers) return socket.show();
  if (socket.closes_first) table_.begin_time_wait(socket);
  if (!socket.is_local) outbox_.push_back({TcpFrame::kClose, socket.id});
  finish(socket, 0);
}

void Tcp::on_reset(Socket& socket) {
  finish(socket, socket.received_fin ? EPIPE : ECONNRESET);
}

void Tcp::end_output(Socket& socket) {
  if (std::exchange(socket.output_has_ended, true)) return;
  socket.closes_first = !socket.received_fin;
  if (!socket.is_local) outbox_.push_back({TcpFrame::kEnd, socket.id});
  if (const SocketPointer peer = open_peer(socket)) on_fin(*peer);
}

void Tcp::shut_down(Socket& socket, int how) {
  if (socket.state == TcpState::kListening) return how == SHUT_WR ? void() : stop_listening(socket);
  if (socket.state == TcpState::kConnecting) return abort(socket, ECONNRESET);
  if (socket.state != TcpState::kOpen) throw CallError{ENOTCONN};
  if (how != SHUT_WR) socket.input_has_ended = true;
  if (how != SHUT_RD) end_output(socket);
  if (socket.received_fin) on_fin(socket);
}

// Unread input resets a connection, as does a linger time of zero.
void Tcp::close(Socket& socket) {
  if (socket.state == TcpState::kListening) return stop_listening(socket);
  if (socket.state == TcpState::kNew || socket.state == TcpState::kClosed) return finish(socket, 0);
  if (socket.state == TcpState::kConnecting || socket.inbox.size() > 0 || socket.linger_time() == 0)
    return abort(socket, 0);
  socket.input_has_ended = true;
  socket.lingers = socket.may_linger;
  if (socket.is_local || socket.lingers) end_output(socket);
  if (!socket.output_has_ended) socket.closes_first = !socket.received_fin;
  if (socket.closes_first) table_.begin_time_wait(socket);
  if (socket.is_local) return finish(socket, 0);
  outbox_.push_back({socket.lingers ? TcpFrame::kFlush : TcpFrame::kClose, socket.id});
  if (!socket.lingers) finish(socket, 0);
}

bool Tcp::is_delivering(const Socket& socket) {
  return socket.lingers && (socket.is_local ? unsent(socket) > 0 : socket.state == TcpState::kOpen);
}

void Tcp::stop_lingering(Socket& socket) {
  if (!socket.lingers || socket.state != TcpState::kOpen) return;
  outbox_.push_back({TcpFrame::kClose, socket.id});
  finish(socket, 0);
}

void Tcp::abort(Socket& socket, int error) {
  if (!socket.is_local) outbox_.push_back({TcpFrame::kReset, socket.id});
  if (const SocketPointer peer = open_peer(socket)) {
    if (unsent(socket) > 0) peer->received_fin = false;
    peer->inbox.keep_first(peer->receive_buffer());
    on_reset(*peer);
  }
  finish(socket, error);
}

void Tcp::finish(Socket& socket, int error) {
  if (std::exchange(socket.state, TcpState::kClosed) == TcpState::kClosed) return;
  socket.error = error;
  socket.input_has_ended = socket.output_has_ended = true;
  timers_.erase(socket.id);
  table_.retire(socket);
}

}  // namespace synchrodb::supervisor
