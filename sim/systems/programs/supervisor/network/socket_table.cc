#include "sim/systems/programs/supervisor/network/socket_table.h"

#include <netinet/in.h>
#include <sys/epoll.h>

#include <algorithm>
#include <span>

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kMaxSockets = 100'000;
constexpr std::size_t kRetiredBetweenSweeps = 2'000;
constexpr std::uint16_t kFirstEphemeralPort = 32'768;
constexpr std::uint16_t kEphemeralPorts = 28'232;
constexpr Nanoseconds kTimeWait = 60 * kSecond;
constexpr std::uint64_t kReusesAddress = 1;
constexpr std::uint64_t kReusesPort = 2;

// Two sockets may share a port if both have the same of these options.
std::uint64_t sharing_of(const Socket& socket) {
  return (socket.options.is_on(SOL_SOCKET, SO_REUSEADDR) ? kReusesAddress : 0) |
         (socket.options.is_on(SOL_SOCKET, SO_REUSEPORT) ? kReusesPort : 0);
}

}  // namespace

SocketTable::SocketTable(std::uint32_t address, bool opens_loopback, const Clock& clock)
    : address_(address),
      opens_loopback_(opens_loopback),
      clock_(clock),
      epoll_(must(::epoll_create1(EPOLL_CLOEXEC), "epoll")) {}

// ---- Addresses.

bool SocketTable::is_own(std::uint32_t address) const {
  return address == INADDR_ANY || address == address_ ||
         (is_loopback(address) && !is_of_a_machine(address));
}

std::vector<Endpoint> SocketTable::entrances(std::uint16_t port) const {
  if (!opens_loopback_) return {{address_, port}};
  return {{address_, port}, {INADDR_LOOPBACK, port}, {INADDR_LOOPBACK, port, true}};
}

Endpoint SocketTable::source_for(const Socket& socket, Endpoint target) const {
  if (socket.local.address != INADDR_ANY) return socket.local;
  const bool stays_within = is_loopback(target.address) && !is_of_a_machine(target.address);
  return {stays_within ? INADDR_LOOPBACK : address_, socket.local.port, target.is_v6};
}

// ---- Sockets.

SocketPointer SocketTable::add(int family, int type, std::uint64_t id) {
  if (sockets_.size() == kMaxSockets) throw GaveUp("floods its machine with connections");
  const auto socket = std::make_shared<Socket>(family, type);
  socket->id = id != 0 ? id : std::exchange(next_id_, next_id_ + 2);
  return sockets_[socket->id] = socket;
}

long SocketTable::attach(Socket& socket, Thread& thread, int flags) {
  const long descriptor = socket.stand_in.open(thread, flags);
  by_inode_[socket.stand_in.inode()] = socket.shared_from_this();
  epoll_event event{0, {.u64 = socket.id}};
  must(::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, socket.stand_in.far().get(), &event), "epoll_ctl");
  socket.state == Socket::State::kClosed ? retire(socket) : socket.show();
  return descriptor;
}

SocketPointer SocketTable::find(const struct stat& file) const {
  const auto found = S_ISSOCK(file.st_mode) ? by_inode_.find(file.st_ino) : by_inode_.end();
  return found == by_inode_.end() ? nullptr : found->second;
}

SocketPointer SocketTable::by_id(std::uint64_t id) const {
  const auto found = sockets_.find(id);
  return found == sockets_.end() ? nullptr : found->second;
}

std::vector<SocketPointer> SocketTable::take_closed() const {
  std::array<epoll_event, 64> events;
  const int count = std::max(::epoll_wait(epoll_.get(), events.data(), events.size(), 0), 0);
  std::vector<SocketPointer> closed;
  for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(count))) {
    closed.push_back(sockets_.at(event.data.u64));
    closed.back()->stand_in.hang_up(false);
  }
  return closed;
}

void SocketTable::remove(const Socket& socket) {
  ports_.erase({socket.local.port, socket.id});
  by_inode_.erase(socket.stand_in.inode());
  sockets_.erase(auto(socket.id));
}

void SocketTable::retire(Socket& socket) {
  const bool has_descriptor = bool(socket.stand_in.far());
  socket.stand_in.hang_up(socket.error != 0);
  const SocketPointer kept = socket.shared_from_this();
  remove(socket);
  if (!has_descriptor) return;
  by_inode_[retired_.emplace_back(socket.stand_in.inode())] = kept;
  if (retired_.size() >= 2 * retired_after_sweep_ + kRetiredBetweenSweeps) sweep_retired();
}

// The kernel lists the stand-ins that still have a descriptor.
void SocketTable::sweep_retired() {
  std::set<ino_t> open;
  for (const UnixSocketLine& line : list_unix_sockets()) open.insert(line.inode);
  std::erase_if(retired_,
                [&](ino_t inode) { return !open.contains(inode) && by_inode_.erase(inode) != 0; });
  retired_after_sweep_ = retired_.size();
}

// ---- Ports.

void SocketTable::bind(Socket& socket, Endpoint local) {
  if (!is_own(local.address)) throw CallError{EADDRNOTAVAIL};
  if (local.port == 0) local.port = free_port();
  const Endpoint before = std::exchange(socket.local, local);
  if (conflicts(socket)) {
    socket.local = before;
    throw CallError{EADDRINUSE};
  }
  hold_port(socket);
}

bool SocketTable::conflicts(const Socket& socket) const {
  const Endpoint local = socket.local;
  const std::uint64_t sharing = sharing_of(socket);
  for (const Socket* other : at_port(local.port)) {
    if (other == &socket || other->is_udp != socket.is_udp) continue;
    if (!other->takes(local) && !socket.takes(other->local)) continue;
    const std::uint64_t shared = sharing & sharing_of(*other);
    if (other->state == Socket::State::kListening ? (shared & kReusesPort) == 0 : shared == 0)
      return true;
  }
  for (auto closed = closed_ports_.lower_bound({local.port, 0});
       !socket.is_udp && closed != closed_ports_.end() && closed->first.first == local.port;
       ++closed) {
    if (closed->second.until > clock_.now() && (closed->second.sharing & sharing) == 0 &&
        socket.takes({closed->first.second, local.port})) {
      return true;
    }
  }
  return false;
}

std::uint16_t SocketTable::free_port() {
  for (unsigned tried = 0; tried < kEphemeralPorts; ++tried) {
    const auto port =
        static_cast<std::uint16_t>(kFirstEphemeralPort + ports_used_++ % kEphemeralPorts);
    const auto closed = closed_ports_.lower_bound({port, 0});
    const bool waits = closed != closed_ports_.end() && closed->first.first == port &&
                       closed->second.until > clock_.now();
    if (!waits && at_port(port).empty()) return port;
  }
  throw CallError{EADDRNOTAVAIL};
}

std::vector<Socket*> SocketTable::at_port(std::uint16_t port) const {
  std::vector<Socket*> found;
  for (auto held = ports_.lower_bound({port, 0}); held != ports_.end() && held->first == port;
       ++held) {
    found.push_back(sockets_.at(held->second).get());
  }
  return found;
}

void SocketTable::begin_time_wait(const Socket& socket) {
  if (socket.bound.port == 0 || socket.local.is_v6) return;
  closed_ports_[{socket.local.port, socket.local.address}] = {clock_.now() + kTimeWait,
                                                              sharing_of(socket)};
}

void SocketTable::report_closed_ports(Frames& frames) const {
  for (const auto& [place, closed] : closed_ports_) {
    if (closed.until <= clock_.now()) continue;
    frames.push_back(
        {Frame::Kind::kClosedPort, place.first, closed.until, "", closed.sharing, place.second});
  }
}

void SocketTable::add_closed_port(const Frame& frame) {
  closed_ports_[{static_cast<std::uint16_t>(frame.id), static_cast<std::uint32_t>(frame.length)}] =
      {frame.number, frame.token};
}

}  // namespace synchrodb::supervisor
