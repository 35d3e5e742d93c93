// Making, naming, connecting and closing sockets. TCP and UDP are imitated. Unix sockets are real,
// within the machine, and so is netlink.
#include <fcntl.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <filesystem>
#include <format>
#include <sstream>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/handlers/transfers.h"

namespace synchrodb::supervisor {
namespace {

using SocketState = Socket::State;

// The real machine may have a server at that path. The C library looks for some by itself.
[[noreturn]] void refuse_unix_socket(Machine& machine, const Thread& thread,
                                     const std::string& path, int error) {
  const bool is_of_libc = path.contains("/run/nscd/") || path == "/dev/log";
  machine.refusals.record(thread, is_of_libc ? Refusal::kHabit : Refusal::kProbe,
                          "the Unix socket " + path + " of another machine (use TCP)", error);
  throw CallError{error};
}

// `near` of the call must show the result.
Attempt settle_and_answer(Thread& thread, long result) {
  thread.call->socket->settle(thread.call->near);
  return thread.answer(result);
}

// The thread's epoll descriptors that watch its call's first argument, with how they do.
std::map<std::uint64_t, epoll_event> registrations_of(const Thread& thread) {
  std::map<std::uint64_t, epoll_event> found;
  const std::string watched = std::format("tfd: {:8} events:", thread.integer(0));
  for (const auto& entry :
       std::filesystem::directory_iterator(std::format("/proc/{}/fdinfo", thread.id()))) {
    const std::string facts = read_file(entry.path());
    const std::size_t at = facts.find(watched);
    if (at == std::string::npos) continue;
    std::uint32_t events = 0;
    std::string label;
    std::uint64_t data = 0;
    std::istringstream(facts.substr(at + watched.size())) >> std::hex >> events >> label >> data;
    found[std::stoull(entry.path().filename())] = {events, {.u64 = data}};
  }
  return found;
}

// The stand-in of a socket that has failed to connect, or listens no more, has hung up for good, so
// the descriptor gets a new socket with the same options.
void renew(Machine& machine, Thread& thread) {
  CallState& call = *thread.call;
  const SocketPointer fresh = machine.network.table.add(call.socket->family, SOCK_STREAM);
  fresh->options = call.socket->options;
  const bool closes_on_exec =
      thread.execute(SYS_fcntl, {thread.argument(0), F_GETFD}) == FD_CLOEXEC;
  const auto descriptor = static_cast<std::uint64_t>(
      machine.network.table.attach(*fresh, thread, call.near.flags() & O_NONBLOCK));
  const std::map<std::uint64_t, epoll_event> registrations = registrations_of(thread);
  thread.execute(SYS_dup3, {descriptor, thread.argument(0), closes_on_exec ? O_CLOEXEC : 0U});
  thread.execute(SYS_close, {descriptor});
  for (const auto& [epoll, event] : registrations) {
    thread.put(kScratchAddress, event);
    thread.execute(SYS_epoll_ctl, {epoll, EPOLL_CTL_ADD, thread.argument(0), kScratchAddress});
  }
  const Endpoint bound = std::exchange(call.socket, fresh)->bound;
  call.near = thread.borrow(thread.integer(0));
  if (bound.port != 0) machine.network.table.bind(*fresh, fresh->bound = bound);
}

// Programs connect a UDP socket to any outside address in order to learn their own.
Attempt connect_udp(Machine& machine, Thread& thread, Socket& socket) {
  if (thread.get<sa_family_t>(thread.argument(1)) == AF_UNSPEC) {
    Udp::disconnect(socket);
  } else {
    machine.network.udp.connect(
        socket, read_target(machine, thread, socket, thread.argument(1), thread.argument(2)));
  }
  return thread.answer(0);
}

}  // namespace

bool find_socket(Machine& machine, Thread& thread) {
  CallState& call = *thread.call;
  if (call.socket) return true;
  Fd file = thread.borrow(thread.integer(0));
  call.socket = machine.network.table.find(file.status());
  if (call.socket) call.near = std::move(file);
  return call.socket != nullptr;
}

Endpoint read_target(Machine& machine, const Thread& thread, const Socket& socket, Address address,
                     std::uint64_t size) {
  const std::optional<Endpoint> target = read_endpoint(thread, address, size, socket.family);
  if (!socket.is_udp && thread.get<sa_family_t>(address) != socket.family)
    throw CallError{socket.family == AF_INET6 ? EINVAL : EAFNOSUPPORT};
  if (target && !target->is_v6 && socket.options.is_on(IPPROTO_IPV6, IPV6_V6ONLY))
    throw CallError{ENETUNREACH};
  if (target && (socket.is_udp || target->address == INADDR_ANY || is_loopback(target->address)))
    return *target;
  machine.refusals.record(thread, Refusal::kProbe,
                          target ? "a connection to " + sim::format_address(target->address)
                                 : "IPv6 beyond the machine",
                          ENETUNREACH);
  throw CallError{ENETUNREACH};
}

void put_sized(const Thread& thread, Address buffer, Address size, std::string_view value) {
  if (buffer == 0) return;
  const int room = thread.get<int>(size);
  if (room < 0) throw CallError{EINVAL};
  thread.write(buffer, value.substr(0, static_cast<std::size_t>(room)));
  thread.put(size, static_cast<socklen_t>(value.size()));
}

// A read-only mount does not keep a program from connecting to a socket on it.
void check_unix_address(Machine& machine, const Thread& thread, Address address,
                        std::uint64_t size) {
  const auto bytes = std::min<socklen_t>(static_cast<socklen_t>(size), sizeof(sockaddr_un));
  if (address == 0 || bytes <= sizeof(sa_family_t)) return;
  if (thread.get<sa_family_t>(address) != AF_UNIX) return;
  const std::string name = thread.read(address, bytes).substr(sizeof(sa_family_t));
  if (name == kSupervisorSocket) throw CallError{ECONNREFUSED};
  if (name.starts_with('\0')) return;
  struct stat file {};
  const std::string path = name.substr(0, name.find('\0'));
  const std::string resolved = thread.resolve(AT_FDCWD, path);
  if (::stat(resolved.c_str(), &file) < 0) {
    const int error = errno;
    if (error != ENOENT || !machine.disk.entry_of(resolved).empty()) throw CallError{error};
    refuse_unix_socket(machine, thread, path, error);
  }
  if (!machine.sandbox.writable.contains(file.st_dev)) {
    refuse_unix_socket(machine, thread, path, ECONNREFUSED);
  }
}

Attempt socket_call(Machine& machine, Thread& thread) {
  const int family = thread.integer(0);
  const int type = thread.integer(1) & ~(SOCK_NONBLOCK | SOCK_CLOEXEC);
  const int protocol = thread.integer(2);
  if (family == AF_UNIX || (family == AF_NETLINK && protocol == NETLINK_ROUTE)) {
    return thread.proceed();
  }
  // Without this netlink, `ss` reads /proc/net.
  if (family == AF_NETLINK && protocol == NETLINK_SOCK_DIAG)
    return machine.refusals.refuse(thread, Refusal::kHabit, "sock_diag", EPROTONOSUPPORT);
  if (family != AF_INET && family != AF_INET6) {
    const std::string what = "sockets of the family " + std::to_string(family);
    return machine.refusals.refuse(thread, Refusal::kProbe, what, EAFNOSUPPORT);
  }
  const int usual = type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP;
  if ((type != SOCK_STREAM && type != SOCK_DGRAM) || (protocol != 0 && protocol != usual)) {
    // Go tries multipath TCP for every listener.
    const Refusal kind = protocol == IPPROTO_MPTCP ? Refusal::kHabit : Refusal::kProbe;
    return machine.refusals.refuse(thread, kind, "sockets other than of TCP and UDP",
                                   EPROTONOSUPPORT);
  }
  SocketTable& table = machine.network.table;
  const SocketPointer socket = table.add(family, type);
  try {
    return thread.answer(table.attach(*socket, thread, thread.integer(1)));
  } catch (const CallError&) {
    table.remove(*socket);
    throw;
  }
}

Attempt bind_call(Machine& machine, Thread& thread) {
  if (!find_socket(machine, thread)) return thread.proceed();
  machine.network.notice_closes();
  Socket& socket = *thread.call->socket;
  const auto local = read_endpoint(thread, thread.argument(1), thread.argument(2), socket.family);
  if (!local) return thread.answer(-EADDRNOTAVAIL);
  if (socket.state != SocketState::kNew || socket.local.port != 0) return thread.answer(-EINVAL);
  if (!machine.network.table.is_own(local->address) && !is_loopback(local->address)) {
    const std::string what = "the address " + sim::format_address(local->address);
    return machine.refusals.refuse(thread, Refusal::kProbe, what, EADDRNOTAVAIL);
  }
  socket.is_udp ? machine.network.udp.bind(socket, *local)
                : machine.network.table.bind(socket, *local);
  socket.bound = socket.local;
  return thread.answer(0);
}

Attempt listen_call(Machine& machine, Thread& thread) {
  // Connecting to a Unix socket whose backlog is full would wait in the kernel.
  if (!find_socket(machine, thread))
    return thread.answer(thread.execute(SYS_listen, {thread.argument(0), SOMAXCONN}));
  if (thread.call->socket->is_udp) return thread.answer(-EOPNOTSUPP);
  if (thread.call->socket->may_begin_again) renew(machine, thread);
  machine.network.tcp.listen(*thread.call->socket, thread.integer(1));
  return settle_and_answer(thread, 0);
}

Attempt connect_call(Machine& machine, Thread& thread) {
  if (!find_socket(machine, thread)) {
    check_unix_address(machine, thread, thread.argument(1), thread.argument(2));
    return thread.proceed();
  }
  CallState& call = *thread.call;
  if (call.socket->is_udp) return connect_udp(machine, thread, *call.socket);
  machine.network.notice_closes();
  if (call.socket->may_begin_again) renew(machine, thread);
  Socket& socket = *call.socket;
  const bool blocks = call.near.blocking();
  if (socket.state == SocketState::kNew) {
    const Endpoint remote =
        read_target(machine, thread, socket, thread.argument(1), thread.argument(2));
    socket.stand_in.make_unwritable(call.near);  // so that even a quick connection gives an edge
    machine.network.tcp.connect(socket, remote);
    if (!blocks) return settle_and_answer(thread, -EINPROGRESS);
  }
  if (socket.state == SocketState::kListening || socket.connect_has_returned)
    return thread.answer(-EISCONN);
  if (socket.state == SocketState::kConnecting) {
    socket.settle(call.near);
    return blocks ? wait_for_socket(machine, thread, call.socket, POLLOUT)
                  : thread.answer(-EALREADY);
  }
  socket.connect_has_returned = socket.state == SocketState::kOpen;
  socket.may_begin_again = !socket.connect_has_returned;
  if (socket.connect_has_returned) return thread.answer(0);
  return settle_and_answer(thread,
                           socket.error != 0 ? -std::exchange(socket.error, 0) : -ECONNABORTED);
}

Attempt accept_call(Machine& machine, Thread& thread) {
  if (!find_socket(machine, thread)) {
    Fd file = thread.borrow(thread.integer(0));
    if (!file.blocking() || file.ready(POLLIN) != 0) return thread.proceed();
    return wait_for_file(machine, thread, std::move(file), POLLIN);
  }
  CallState& call = *thread.call;
  Socket& listener = *call.socket;
  if (listener.state != SocketState::kListening)
    return thread.answer(listener.is_udp ? -EOPNOTSUPP : -EINVAL);
  if (listener.backlog.empty()) {
    return call.near.blocking() ? wait_for_socket(machine, thread, call.socket, POLLIN)
                                : thread.answer(-EAGAIN);
  }
  const SocketPointer accepted = listener.backlog.front();
  const int flags = thread.number() == SYS_accept4 ? thread.integer(3) : 0;
  const long descriptor = machine.network.table.attach(*accepted, thread, flags);
  machine.network.tcp.pop_backlog(listener);
  put_sized(thread, thread.argument(1), thread.argument(2),
            bytes_of(accepted->remote, accepted->family));
  machine.refusals.on_input(thread);
  return settle_and_answer(thread, descriptor);
}

Attempt name_call(Machine& machine, Thread& thread) {
  if (!find_socket(machine, thread)) return thread.proceed();
  const Socket& socket = *thread.call->socket;
  const bool own = thread.number() == SYS_getsockname;
  if (!own && socket.state != SocketState::kOpen) return thread.answer(-ENOTCONN);
  put_sized(thread, thread.argument(1), thread.argument(2),
            bytes_of(own ? socket.local : socket.remote, socket.family));
  return thread.answer(0);
}

Attempt shutdown_call(Machine& machine, Thread& thread) {
  if (!find_socket(machine, thread)) return thread.proceed();
  Socket& socket = *thread.call->socket;
  const int how = thread.integer(1);
  if (how < SHUT_RD || how > SHUT_RDWR) return thread.answer(-EINVAL);
  if (!socket.is_udp) {
    machine.network.notice_closes();
    machine.network.tcp.shut_down(socket, how);
    return settle_and_answer(thread, 0);
  }
  socket.input_has_ended = socket.input_has_ended || how != SHUT_WR;
  socket.output_has_ended = socket.output_has_ended || how != SHUT_RD;
  return settle_and_answer(thread, socket.state == SocketState::kOpen ? 0 : -ENOTCONN);
}

// Only in a process that has set a time for SO_LINGER.
Attempt close_call(Machine& machine, Thread& thread) {
  CallState& call = *thread.call;
  if (call.first) {
    if (!find_socket(machine, thread)) return thread.proceed();
    const Nanoseconds time = call.socket->linger_time().value_or(0);
    if (time <= 0 || call.socket->is_udp) return thread.proceed();
    call.deadline = machine.clock.after(time);
    call.near = Fd();
    thread.execute();
    call.socket->may_linger = true;
    machine.network.notice_closes();
    call.socket->may_linger = false;
  }
  thread.watch([socket = call.socket] { return !Tcp::is_delivering(*socket); });
  if (Tcp::is_delivering(*call.socket) && !machine.clock.passed(call.deadline) &&
      !thread.is_interrupted()) {
    return thread.wait_until(call.deadline);
  }
  machine.network.tcp.stop_lingering(*call.socket);
  return thread.answer(0);
}

}  // namespace synchrodb::supervisor
