#include "sim/systems/programs/supervisor/network.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>

#include "sim/systems/programs/supervisor/socket_pair.h"

namespace synchrodb::supervisor {
namespace {

using Kind = Frame::Kind;
using State = TcpSocket::State;

// What a connection sends in one turn, and what its inbox holds before the peer must wait.
constexpr std::size_t kWindowBytes = 256 << 10;
// A socket must not be writable while it connects. These unread bytes achieve that.
constexpr std::size_t kPlugBytes = kSocketBufferBytes / 2 + 1;
constexpr std::size_t kMaxSockets = 100'000;
constexpr std::size_t kMaxBrokenSockets = 20'000;
constexpr std::uint16_t kFirstEphemeralPort = 32'768;
constexpr std::uint16_t kEphemeralPorts = 28'000;

std::array<char, 2 * kSocketBufferBytes> scratch;

bool is_loopback(std::uint32_t address) {
  return address >> 24 == IN_LOOPBACKNET;
}

bool is_of_a_machine(std::uint32_t address) {
  return (address & 0xffff'0000) == sim::kMachineNetwork;
}

int option_of(const TcpSocket& socket, int level, int name, int otherwise = 0) {
  const auto found = socket.options.find({level, name});
  return found == socket.options.end() ? otherwise : found->second;
}

}  // namespace

Network::Network(std::uint32_t address, bool opens_loopback, Frames& outbox)
    : address_(address),
      opens_loopback_(opens_loopback),
      outbox_(outbox),
      epoll_(must(::epoll_create1(EPOLL_CLOEXEC), "epoll")) {}

// ---- The table of sockets.

TcpSocket* Network::by_id(std::uint64_t id) {
  const auto found = sockets_.find(id);
  return found == sockets_.end() ? nullptr : &found->second;
}

TcpSocket* Network::find(ino_t inode) {
  const auto found = id_of_inode_.find(inode);
  return found == id_of_inode_.end() ? nullptr : by_id(found->second);
}

TcpSocket& Network::add(TcpSocket socket) {
  if (sockets_.size() == kMaxSockets) throw GaveUp("floods its machine with connections");
  if (socket.id == 0) socket.id = std::exchange(next_id_, next_id_ + 2);
  const std::uint64_t id = socket.id;
  return sockets_.emplace(id, std::move(socket)).first->second;
}

long Network::attach(TcpSocket& socket, Thread& thread, int flags) {
  SocketPair pair = open_socket_pair(thread, flags);
  socket.far = std::move(pair.far);
  socket.inode = pair.inode;
  id_of_inode_[pair.inode] = socket.id;
  epoll_event event{0, {.u64 = socket.id}};
  must(::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, socket.far.get(), &event), "epoll_ctl");
  flush(socket);
  if (socket.state == State::kBroken) socket.far = Fd();
  deliver_loopback();
  return pair.descriptor;
}

bool Network::is_own(std::uint32_t address) const {
  return address == INADDR_ANY || address == address_ ||
         (is_loopback(address) && !is_of_a_machine(address));
}

std::vector<TcpSocket*> Network::listeners_at(Endpoint local) {
  std::vector<TcpSocket*> found;
  for (const std::uint64_t id : listeners_) {
    const Endpoint bound = sockets_.at(id).local;
    const bool any = bound.address == INADDR_ANY || local.address == INADDR_ANY;
    if (bound.port == local.port && (any || bound.address == local.address)) {
      found.push_back(&sockets_.at(id));
    }
  }
  return found;
}

Endpoint Network::entrance(std::uint16_t port) {
  const bool is_local = opens_loopback_ && listeners_at({address_, port}).empty();
  return {is_local ? INADDR_LOOPBACK : address_, port};
}

// Listeners that share a port take turns.
TcpSocket* Network::choose_listener(Endpoint local) {
  const std::vector<TcpSocket*> listeners = listeners_at(local);
  return listeners.empty() ? nullptr : listeners[++connections_taken_ % listeners.size()];
}

bool Network::is_in_use(const TcpSocket& wanting, Endpoint local) {
  return std::ranges::any_of(listeners_at(local), [&](const TcpSocket* listener) {
    return option_of(*listener, SOL_SOCKET, SO_REUSEPORT) == 0 ||
           option_of(wanting, SOL_SOCKET, SO_REUSEPORT) == 0;
  });
}

std::uint16_t Network::next_port() {
  return static_cast<std::uint16_t>(kFirstEphemeralPort + ports_used_++ % kEphemeralPorts);
}

// ---- What programs ask for.

void Network::bind(TcpSocket& socket, Endpoint local) {
  if (socket.state != State::kNew || socket.local.port != 0) throw CallError{EINVAL};
  if (!is_own(local.address)) throw CallError{EADDRNOTAVAIL};
  if (local.port == 0) local.port = next_port();
  if (is_in_use(socket, local)) forward();  // it may have been closed a moment ago
  if (is_in_use(socket, local)) throw CallError{EADDRINUSE};
  socket.local = local;
}

void Network::listen(TcpSocket& socket) {
  if (socket.state == State::kListening) return;
  if (socket.state != State::kNew) throw CallError{EINVAL};
  if (socket.local.port == 0) socket.local.port = next_port();
  if (is_in_use(socket, socket.local)) throw CallError{EADDRINUSE};
  socket.state = State::kListening;
  listeners_.insert(socket.id);
  if (socket.local.address == INADDR_ANY ||
      socket.local.address == entrance(socket.local.port).address) {
    outbox_.push_back({Kind::kListen, socket.id, socket.local.port});
  }
}

bool Network::reaches(std::uint32_t address) {
  return address == INADDR_ANY || is_loopback(address);
}

void Network::connect(TcpSocket& socket, const Fd& near, Endpoint remote) {
  if (remote.address == INADDR_ANY) remote.address = INADDR_LOOPBACK;
  socket.remote = remote;
  if (socket.local.port == 0) socket.local.port = next_port();
  if (socket.local.address == INADDR_ANY) {
    socket.local.address = is_of_a_machine(remote.address) ? address_ : INADDR_LOOPBACK;
  }
  if (TcpSocket* listener = is_own(remote.address) ? choose_listener(remote) : nullptr) {
    socket.state = State::kOpen;
    socket.loopback_peer = next_id_;
    enqueue(*listener, {.local = remote, .remote = socket.local, .loopback_peer = socket.id});
    return update_watch(socket);
  }
  socket.state = State::kConnecting;
  ::send(near.get(), scratch.data(), kPlugBytes, MSG_DONTWAIT | MSG_NOSIGNAL);
  outbox_.push_back({Kind::kDial, socket.id, remote.port, sim::format_address(remote.address)});
}

void Network::enqueue(TcpSocket& listener, TcpSocket accepted) {
  accepted.state = State::kOpen;
  accepted.options = listener.options;
  const TcpSocket& added = add(std::move(accepted));
  report_keepalive(added);
  listener.backlog.push_back(added.id);
  if (listener.backlog.size() == 1) ::send(listener.far.get(), "", 1, MSG_NOSIGNAL);
}

std::pair<long, Endpoint> Network::accept(TcpSocket& listener, const Fd& near, Thread& thread,
                                          int flags) {
  TcpSocket* accepted = by_id(listener.backlog.front());
  const long descriptor = accepted != nullptr ? attach(*accepted, thread, flags) : -ECONNABORTED;
  listener.backlog.pop_front();
  ::recv(near.get(), scratch.data(), 1, MSG_DONTWAIT);
  if (!listener.backlog.empty()) ::send(listener.far.get(), "", 1, MSG_NOSIGNAL);
  return {descriptor, accepted != nullptr ? accepted->remote : Endpoint{}};
}

bool Network::can_send_directly(const TcpSocket& socket, std::size_t bytes) {
  return socket.state == State::kOpen && !socket.send_paused && !socket.has_buffered_output &&
         !socket.sent_fin && socket.sent_in_turn + bytes < kWindowBytes;
}

void Network::send(TcpSocket& socket, std::string bytes) {
  if (bytes.empty()) return;
  if (socket.sent_in_turn == 0) senders_.push_back(socket.id);
  socket.sent_in_turn += bytes.size();
  throttled_ = throttled_ || socket.sent_in_turn >= kWindowBytes;
  emit(socket, Kind::kData, std::move(bytes));
  deliver_loopback();
}

void Network::report_keepalive(const TcpSocket& socket) {
  constexpr int kLinuxIdleSeconds = 7'200;
  if (socket.state != State::kOpen || socket.loopback_peer != 0) return;
  if (!socket.options.contains({SOL_SOCKET, SO_KEEPALIVE})) return;
  const bool on = option_of(socket, SOL_SOCKET, SO_KEEPALIVE) != 0;
  outbox_.push_back({Kind::kKeepalive, socket.id,
                     on ? option_of(socket, IPPROTO_TCP, TCP_KEEPIDLE, kLinuxIdleSeconds) : 0});
}

// ---- From the far ends.

void Network::begin_turn() {
  throttled_ = false;
  for (const std::uint64_t id : std::exchange(senders_, {})) {
    if (TcpSocket* socket = by_id(id)) {
      socket->sent_in_turn = 0;
      update_watch(*socket);
    }
  }
}

void Network::update_watch(TcpSocket& socket) {
  const bool reads = socket.state == State::kOpen && !socket.sent_fin && !socket.send_paused &&
                     socket.sent_in_turn < kWindowBytes;
  const std::uint32_t events = (reads ? EPOLLIN : 0U) | (socket.inbox.empty() ? 0U : EPOLLOUT);
  if (!socket.far || std::exchange(socket.watched_events, events) == events) return;
  epoll_event event{events, {.u64 = socket.id}};
  must(::epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, socket.far.get(), &event), "epoll_ctl");
}

void Network::forward() {
  std::array<epoll_event, 64> events;
  for (int count = 1; count != 0;) {
    count = ::epoll_wait(epoll_.get(), events.data(), events.size(), 0);
    for (int i = 0; i < count; ++i) {
      const epoll_event& event = events.at(static_cast<std::size_t>(i));
      TcpSocket* socket = by_id(event.data.u64);
      if (socket != nullptr && socket->far) on_ready(*socket, event.events);
    }
    deliver_loopback();
  }
}

void Network::on_ready(TcpSocket& socket, std::uint32_t events) {
  const bool hung_up = (events & EPOLLHUP) != 0;
  if (socket.state != State::kOpen) {
    if (hung_up) on_closed(socket, true);
    return;
  }
  if (!hung_up && (events & EPOLLOUT) != 0) flush(socket);
  if (!hung_up && (events & EPOLLIN) == 0) return;
  const long got = ::recv(socket.far.get(), scratch.data(), scratch.size(), 0);
  if (got > 0) {
    socket.has_buffered_output = (socket.far.ready(POLLIN) & POLLIN) != 0;
    send(socket, std::string(scratch.data(), static_cast<std::size_t>(got)));
  } else if (hung_up) {
    // Closing with unread input resets a connection, as does a linger time of zero.
    const bool abortive =
        got < 0 || !socket.inbox.empty() || option_of(socket, SOL_SOCKET, SO_LINGER) != 0;
    return on_closed(socket, abortive);
  } else if (got == 0) {
    socket.sent_fin = true;
    emit(socket, Kind::kEnd);
  }
  update_watch(socket);
}

void Network::on_closed(TcpSocket& socket, bool abortive) {
  if (socket.state == State::kListening) {
    listeners_.erase(socket.id);
    if (listeners_at(entrance(socket.local.port)).empty()) {
      outbox_.push_back({Kind::kUnlisten, socket.id, socket.local.port});
    }
    for (const std::uint64_t id : socket.backlog) {
      if (TcpSocket* unaccepted = by_id(id)) on_closed(*unaccepted, true);
    }
    socket.backlog.clear();
  } else if (socket.state == State::kConnecting || socket.state == State::kOpen) {
    emit(socket, abortive ? Kind::kReset : Kind::kClose);
  }
  if (socket.state != State::kBroken) break_connection(socket, 0);
}

void Network::emit(const TcpSocket& socket, Kind kind, std::string bytes) {
  if (socket.loopback_peer == 0) return outbox_.push_back({kind, socket.id, 0, std::move(bytes)});
  const TcpSocket* peer = by_id(socket.loopback_peer);
  if (peer != nullptr && peer->state != State::kBroken) {
    loopback_.push_back({kind, socket.loopback_peer, 0, std::move(bytes)});
  } else if (kind == Kind::kData) {
    loopback_.push_back({Kind::kReset, socket.id});
  }
}

// ---- From the peers.

void Network::receive(const Frame& frame) {
  deliver(frame);
  deliver_loopback();
}

void Network::deliver_loopback() {
  while (!loopback_.empty()) {
    const Frame frame = std::move(loopback_.front());
    loopback_.pop_front();
    deliver(frame);
  }
}

void Network::deliver(const Frame& frame) {
  if (frame.kind == Kind::kIncoming) return on_incoming(frame);
  TcpSocket* socket = by_id(frame.id);
  if (socket == nullptr || socket->state == State::kBroken) return;
  switch (frame.kind) {
    case Kind::kConnected:
      return on_connected(*socket);
    case Kind::kRefused:
      return break_connection(*socket, ECONNREFUSED);
    case Kind::kReset:
      return break_connection(*socket, socket->received_fin ? 0 : ECONNRESET);
    case Kind::kFull:
    case Kind::kDrained:
      socket->send_paused = frame.kind == Kind::kFull;
      return update_watch(*socket);
    default:
      socket->inbox += frame.data;
      socket->received_fin = frame.kind != Kind::kData;
      return flush(*socket);
  }
}

void Network::on_incoming(const Frame& frame) {
  const Endpoint local = entrance(static_cast<std::uint16_t>(frame.number));
  TcpSocket* listener = choose_listener(local);
  if (listener == nullptr) return outbox_.push_back({Kind::kReset, frame.id});
  enqueue(
      *listener,
      {.id = frame.id, .local = local, .remote = {sim::parse_address(frame.data), next_port()}});
}

void Network::on_connected(TcpSocket& socket) {
  if (socket.state != State::kConnecting) return;
  ::recv(socket.far.get(), scratch.data(), kPlugBytes, 0);
  socket.state = State::kOpen;
  report_keepalive(socket);
  update_watch(socket);
}

void Network::flush(TcpSocket& socket) {
  if (socket.far && !socket.inbox.empty()) {
    const long sent =
        ::send(socket.far.get(), socket.inbox.data(), socket.inbox.size(), MSG_NOSIGNAL);
    if (sent > 0) socket.inbox.erase(0, static_cast<std::size_t>(sent));
    if (sent < 0 && errno != EAGAIN) socket.inbox.clear();  // the program reads no more
  }
  if (socket.far && socket.inbox.empty() && socket.received_fin) {
    ::shutdown(socket.far.get(), SHUT_WR);
  }
  const bool full = socket.inbox.size() >= kWindowBytes;
  if (std::exchange(socket.receive_paused, full) != full) {
    emit(socket, full ? Kind::kFull : Kind::kDrained);
  }
  update_watch(socket);
}

// Nothing tells when the program closes such a socket, so the table keeps the latest ones.
void Network::break_connection(TcpSocket& socket, int error) {
  socket.state = State::kBroken;
  socket.error = error;
  if (socket.far) socket.inbox = {};
  socket.far = Fd();
  broken_.push_back(socket.id);
  if (broken_.size() <= kMaxBrokenSockets) return;
  id_of_inode_.erase(sockets_.at(broken_.front()).inode);
  sockets_.erase(broken_.front());
  broken_.pop_front();
}

}  // namespace synchrodb::supervisor
