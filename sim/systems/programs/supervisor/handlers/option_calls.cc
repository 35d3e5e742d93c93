// The options of sockets, and what ioctl() tells of them.
#include <linux/if.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <format>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/handlers/transfers.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kMaxOptionBytes = 32;

// Empty: the option is supported. These would change what the wire carries, or hold a pointer, or
// tell of the real machine.
std::string unsupported_option(int level, int name, std::size_t size) {
  const auto is = [&](int its_level, std::initializer_list<int> names) {
    return level == its_level && std::ranges::contains(names, name);
  };
  if (is(IPPROTO_IP, {IP_ADD_MEMBERSHIP, IP_ADD_SOURCE_MEMBERSHIP, MCAST_JOIN_GROUP}) ||
      is(IPPROTO_IPV6, {IPV6_JOIN_GROUP, MCAST_JOIN_GROUP})) {
    return "multicast";
  }
  const bool is_unsupported =
      size > kMaxOptionBytes || level == IPPROTO_UDP || is(IPPROTO_TCP, {TCP_TIMESTAMP}) ||
      is(SOL_SOCKET, {SO_ATTACH_FILTER, SO_ATTACH_REUSEPORT_CBPF, SO_ZEROCOPY, SO_COOKIE,
                      SO_NETNS_COOKIE, SO_PEEK_OFF});
  return is_unsupported ? std::format("the socket option {} of level {}", name, level) : "";
}

std::string connection_information(const Socket& socket) {
  constexpr unsigned kRoundTripMicroseconds = 1'000;
  constexpr unsigned kSegmentBytes = 1'448;
  constexpr unsigned kInitialWindow = 10;
  tcp_info information{};
  information.tcpi_state = socket.kernel_state();
  information.tcpi_rtt = kRoundTripMicroseconds;
  information.tcpi_snd_mss = information.tcpi_rcv_mss = kSegmentBytes;
  information.tcpi_snd_cwnd = kInitialWindow;
  information.tcpi_unacked = static_cast<unsigned>(socket.backlog.size());
  information.tcpi_sacked =
      static_cast<unsigned>(std::max<std::size_t>(socket.backlog_limit, 1) - 1);
  return bytes_of(information);
}

std::string option_value(Socket& socket, int level, int name) {
  if (level == IPPROTO_TCP && name == TCP_INFO && !socket.is_udp)
    return connection_information(socket);
  switch (level == SOL_SOCKET ? name : 0) {
    case SO_ERROR:
      return bytes_of(std::exchange(socket.error, 0));
    case SO_DOMAIN:
      return bytes_of(socket.family);
    case SO_ACCEPTCONN:
      return bytes_of(socket.state == Socket::State::kListening ? 1 : 0);
    case SO_SNDBUF:
      return bytes_of(static_cast<int>(socket.send_buffer()));
    case SO_RCVBUF:
      return bytes_of(static_cast<int>(socket.receive_buffer()));
    default:
      return socket.options.get(level, name);
  }
}

// A Unix socket cannot tell these, so the supervisor asks in its place.
long ask_of_interface(const Thread& thread, unsigned request) {
  const Fd any(must(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), "socket"));
  auto interface = thread.get<ifreq>(thread.argument(2));
  or_throw(result_or_errno(::ioctl(any.get(), request, &interface)));
  thread.put(thread.argument(2), interface);
  return 0;
}

std::size_t next_read_of(const Socket& socket) {
  if (socket.is_udp) return socket.datagrams.empty() ? 0 : socket.datagrams.front().bytes.size();
  return std::min(socket.inbox.size(), socket.receive_buffer());
}

}  // namespace

Attempt getsockopt_call(Machine& machine, Thread& thread) {
  if (!find_socket(machine, thread)) return thread.proceed();
  Socket& socket = *thread.call->socket;
  if (const std::string what = unsupported_option(thread.integer(1), thread.integer(2), 0);
      !what.empty()) {
    return machine.refusals.refuse(thread, Refusal::kProbe, what, ENOPROTOOPT);
  }
  const auto room = static_cast<std::size_t>(std::max(thread.get<int>(thread.argument(4)), 0));
  put_sized(thread, thread.argument(3), thread.argument(4),
            option_value(socket, thread.integer(1), thread.integer(2)).substr(0, room));
  socket.settle(thread.call->near);
  return thread.answer(0);
}

Attempt setsockopt_call(Machine& machine, Thread& thread) {
  if (!find_socket(machine, thread)) return thread.proceed();
  Socket& socket = *thread.call->socket;
  const int level = thread.integer(1);
  const int name = thread.integer(2);
  if (thread.integer(4) < 0) return thread.answer(-EINVAL);
  const auto size = static_cast<std::size_t>(thread.integer(4));
  if (const std::string what = unsupported_option(level, name, size); !what.empty())
    return machine.refusals.refuse(thread, Refusal::kProbe, what, ENOPROTOOPT);
  socket.options.set(level, name, thread.read(thread.argument(3), size));
  if (!socket.is_udp) machine.network.tcp.on_option(socket);
  if (socket.linger_time().value_or(0) > 0) stop_at(thread, {SYS_close});
  socket.settle(thread.call->near);
  return thread.answer(0);
}

Attempt ioctl_call(Machine& machine, Thread& thread) {
  const auto request = static_cast<unsigned>(thread.argument(1));
  if (request == FIOSETOWN || request == SIOCSPGRP) machine.processes.expect_signals_of_kernel();
  if (!find_socket(machine, thread)) return thread.proceed();
  Socket& socket = *thread.call->socket;
  socket.settle(thread.call->near);
  const auto tell = [&](std::size_t value) {
    thread.put(thread.argument(2), static_cast<int>(value));
    return thread.answer(0);
  };
  switch (request) {
    case FIONREAD:
      if (socket.state == Socket::State::kListening) return thread.answer(-EINVAL);
      return tell(next_read_of(socket));
    case TIOCOUTQ:
    case SIOCOUTQNSD:
      return tell(Tcp::unsent(socket));
    case SIOCATMARK:
      return tell(socket.bytes_before_urgent == 0 ? 1 : 0);
    case SIOCGIFADDR:
    case SIOCGIFNETMASK:
    case SIOCGIFBRDADDR:
    case SIOCGIFDSTADDR:
      return thread.answer(ask_of_interface(thread, request));
    default:
      return thread.proceed();
  }
}

}  // namespace synchrodb::supervisor
