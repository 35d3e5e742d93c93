// Sending and receiving on TCP and UDP sockets.
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <climits>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/handlers/control_messages.h"
#include "sim/systems/programs/supervisor/handlers/transfers.h"

namespace synchrodb::supervisor {
namespace {

// Ends an attempt, however that happens, with the stand-in showing the socket as it then is.
class Settling {
 public:
  explicit Settling(const CallState& call) : call_(call) {}
  ~Settling() { call_.socket->settle(call_.near); }
  Settling(const Settling&) = delete;
  Settling& operator=(const Settling&) = delete;

 private:
  const CallState& call_;
};

bool may_wait(const Thread& thread, const Transfer& transfer) {
  return (transfer.message_flags & MSG_DONTWAIT) == 0 && (transfer.file_flags & RWF_NOWAIT) == 0 &&
         thread.call->near.blocking();
}

void throw_pending_error(Socket& socket) {
  if (socket.error != 0) throw CallError{std::exchange(socket.error, 0)};
}

// What recvmsg() tells besides the bytes. Only a datagram has a sender.
void describe_message(const Thread& thread, const Transfer& transfer, std::string_view sender,
                      const ControlMessages& control, int flags) {
  if (transfer.name != 0) put_sized(thread, transfer.name, transfer.name_size_at, sender);
  if (transfer.header == 0) return;
  auto message = thread.get<msghdr>(transfer.header);
  message.msg_flags = flags;
  put_control_messages(thread, control, message);
  thread.put(transfer.header, message);
}

// These four give the call's result, or nothing if it would wait.
std::optional<long> receive_datagram(Machine& machine, Thread& thread, const Transfer& transfer) {
  Socket& socket = *thread.call->socket;
  throw_pending_error(socket);
  if (socket.datagrams.empty())
    return socket.input_has_ended && may_wait(thread, transfer) ? std::optional(0L) : std::nullopt;
  note_input(machine, thread, &socket);
  const Datagram& datagram = socket.datagrams.front();
  const std::size_t whole = datagram.bytes.size();
  const std::size_t size = std::min(whole, size_of(transfer.buffers));
  thread.scatter(transfer.buffers, 0, std::string_view(datagram.bytes).substr(0, size));
  describe_message(thread, transfer, bytes_of(datagram.from, socket.family),
                   control_messages_of(socket, datagram), size < whole ? MSG_TRUNC : 0);
  if ((transfer.message_flags & MSG_PEEK) == 0) Udp::pop(socket);
  return (transfer.message_flags & MSG_TRUNC) != 0 ? whole : size;
}

std::optional<long> receive_bytes(Machine& machine, Thread& thread, const Transfer& transfer) {
  Socket& socket = *thread.call->socket;
  std::size_t& received = thread.call->transferred;
  const int flags = transfer.message_flags;
  const std::size_t size = size_of(transfer.buffers);
  if (size == 0 && socket.state >= Socket::State::kOpen) return 0;
  if (received > 0 && socket.inbox.size() == 0 && socket.input_has_ended) return received;
  const std::optional<std::string_view> ready = bytes_to_receive(socket);
  if (!ready) return std::nullopt;
  const std::string_view bytes = ready->substr(0, size - received);
  const auto low_water = static_cast<std::size_t>(socket.options.value(SOL_SOCKET, SO_RCVLOWAT, 1));
  const std::size_t least = (flags & MSG_WAITALL) != 0 ? size : std::min(low_water, size);
  const bool is_enough = received + bytes.size() >= least || socket.input_has_ended ||
                         socket.bytes_before_urgent || !may_wait(thread, transfer);
  if (!bytes.empty()) note_input(machine, thread, &socket);
  if ((flags & MSG_TRUNC) == 0) thread.scatter(transfer.buffers, received, bytes);
  describe_message(thread, transfer, "", {}, 0);
  if ((flags & MSG_PEEK) != 0) return is_enough ? std::optional(std::ssize(bytes)) : std::nullopt;
  received += bytes.size();
  machine.network.tcp.consume(socket, bytes.size());
  return is_enough ? std::optional(static_cast<long>(received)) : std::nullopt;
}

std::optional<long> send_datagram(Machine& machine, Thread& thread, const Transfer& transfer) {
  constexpr std::size_t kTooLong = 1 << 16;
  Socket& socket = *thread.call->socket;
  const bool is_addressed = transfer.name != 0 && transfer.name_size != 0;
  if (!is_addressed && socket.state != Socket::State::kOpen) throw CallError{EDESTADDRREQ};
  if ((transfer.message_flags & MSG_OOB) != 0) throw CallError{EOPNOTSUPP};
  if ((transfer.message_flags & MSG_MORE) != 0)
    machine.refusals.record(thread, Refusal::kData, "joining the parts of a datagram");
  const Endpoint target =
      is_addressed ? read_target(machine, thread, socket, transfer.name, transfer.name_size)
                   : socket.remote;
  if (target.address != INADDR_ANY && !is_loopback(target.address)) {
    const std::string what = "a datagram to " + sim::format_address(target.address);
    machine.refusals.record(thread, Refusal::kProbe, what, ENETUNREACH);
    throw CallError{ENETUNREACH};
  }
  throw_pending_error(socket);
  if (socket.output_has_ended) throw CallError{EPIPE};
  std::string bytes = thread.gather(transfer.buffers, 0, kTooLong);
  const long size = std::ssize(bytes);
  socket.last_sender = thread.process().id;
  machine.network.udp.send(socket, target, std::move(bytes),
                           header_to_send(thread, socket, transfer.header, target.is_v6));
  return size;
}

std::optional<long> send_bytes(Machine& machine, Thread& thread, const Transfer& transfer) {
  Socket& socket = *thread.call->socket;
  std::size_t& sent = thread.call->transferred;
  const int flags = transfer.message_flags;
  // Without a cookie, TCP Fast Open connects first.
  if ((flags & MSG_FASTOPEN) != 0 && socket.state == Socket::State::kNew) {
    machine.network.tcp.connect(
        socket, read_target(machine, thread, socket, transfer.name, transfer.name_size));
    if (socket.state != Socket::State::kOpen && !may_wait(thread, transfer)) return -EINPROGRESS;
  }
  if (sent > 0 && socket.output_has_ended) return sent;
  const std::size_t size = size_of(transfer.buffers);
  const std::size_t room = room_to_send(machine, thread, socket, flags);
  if (room == 0 && (size > 0 || socket.state != Socket::State::kOpen)) return std::nullopt;
  std::string bytes = thread.gather(transfer.buffers, sent, room);
  sent += bytes.size();
  const bool is_urgent = (flags & MSG_OOB) != 0 && sent == size && size > 0;
  if (is_urgent && !socket.is_local)
    machine.refusals.record(thread, Refusal::kData, "urgent data of TCP between machines");
  const std::optional<char> urgent =
      is_urgent && socket.is_local ? std::optional(bytes.back()) : std::nullopt;
  if (urgent) bytes.pop_back();
  machine.network.tcp.send(socket, std::move(bytes));
  if (urgent) Tcp::send_urgent(socket, *urgent);
  if (sent < size && may_wait(thread, transfer)) return std::nullopt;
  return sent;
}

long receive_urgent(const Thread& thread, const Transfer& transfer, Socket& socket) {
  if (!socket.urgent_byte || socket.options.is_on(SOL_SOCKET, SO_OOBINLINE)) return -EINVAL;
  const std::size_t size = std::min<std::size_t>(size_of(transfer.buffers), 1);
  thread.scatter(transfer.buffers, 0, {&*socket.urgent_byte, size});
  describe_message(thread, transfer, "", {}, MSG_OOB);
  if ((transfer.message_flags & MSG_PEEK) == 0) socket.urgent_byte.reset();
  return static_cast<long>(size);
}

std::optional<long> try_to_receive(Machine& machine, Thread& thread, const Transfer& transfer) {
  Socket& socket = *thread.call->socket;
  if ((transfer.message_flags & MSG_ERRQUEUE) != 0) return -EAGAIN;
  if (socket.is_udp) return receive_datagram(machine, thread, transfer);
  if ((transfer.message_flags & MSG_OOB) != 0) return receive_urgent(thread, transfer, socket);
  if (socket.is_local && socket.inbox.size() == 0) machine.network.notice_closes();
  return receive_bytes(machine, thread, transfer);
}

std::optional<long> try_to_send(Machine& machine, Thread& thread, const Transfer& transfer) {
  const Socket& socket = *thread.call->socket;
  if (socket.is_local || socket.is_udp) machine.network.notice_closes();
  return (socket.is_udp ? send_datagram : send_bytes)(machine, thread, transfer);
}

Nanoseconds timeout_of(const Socket& socket, short events) {
  const auto limit =
      socket.options.value<timeval>(SOL_SOCKET, events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO);
  return limit.tv_sec * kSecond + limit.tv_usec * kMicrosecond;
}

// The kernel's own sockets take the messages at once, when there is room for the first.
Attempt many_messages_in_kernel(Machine& machine, Thread& thread, bool sends) {
  Fd file = thread.borrow(thread.integer(0));
  const short events = sends ? POLLOUT : POLLIN;
  if ((thread.integer(3) & MSG_DONTWAIT) == 0 && file.blocking() && file.ready(events) == 0)
    return wait_for_file(machine, thread, std::move(file), events);
  for (unsigned i = 0; sends && i < std::min<unsigned>(thread.argument(2) & UINT_MAX, IOV_MAX);
       ++i) {
    const auto message = thread.get<msghdr>(thread.argument(1) + i * sizeof(mmsghdr));
    check_unix_address(machine, thread, reinterpret_cast<Address>(message.msg_name),
                       message.msg_namelen);
  }
  return thread.answer(
      thread.execute(thread.number(), {thread.argument(0), thread.argument(1), thread.argument(2),
                                       thread.argument(3) | MSG_DONTWAIT}));
}

}  // namespace

// An answer of the name server is part of a program's start.
void note_input(Machine& machine, const Thread& thread, const Socket* socket) {
  constexpr std::uint16_t kNameServerPort = 53;
  if (socket != nullptr) {
    const Endpoint peer = socket->is_udp ? socket->datagrams.front().from : socket->remote;
    if (peer.port == kNameServerPort) return;
    machine.has_read_from_others = machine.has_read_from_others || !socket->is_local;
  }
  if (machine.refusals.awaits_input(thread)) machine.refusals.on_input(thread);
}

// A broken connection reports its error once, after what had arrived before.
std::optional<std::string_view> bytes_to_receive(Socket& socket) {
  if (socket.state <= Socket::State::kListening) throw CallError{ENOTCONN};
  const std::size_t before_urgent = socket.bytes_before_urgent.value_or(0);
  if (socket.inbox.size() > 0)
    return socket.inbox.bytes().substr(0, before_urgent > 0 ? before_urgent : SIZE_MAX);
  if (!socket.received_fin) throw_pending_error(socket);
  return socket.input_has_ended ? std::optional<std::string_view>("") : std::nullopt;
}

std::size_t room_to_send(Machine& machine, const Thread& thread, Socket& socket, int flags) {
  if (socket.error != EPIPE) throw_pending_error(socket);
  if (socket.state == Socket::State::kConnecting) return 0;
  if (socket.state == Socket::State::kOpen && !socket.output_has_ended) return Tcp::room(socket);
  socket.error = 0;
  if ((flags & MSG_NOSIGNAL) == 0)
    machine.processes.send_signal(thread.process(), thread.id(), SIGPIPE);
  throw CallError{EPIPE};
}

Attempt wait_for_socket(const Machine& machine, Thread& thread, const SocketPointer& socket,
                        short events) {
  thread.watch([socket, events] { return (socket->events() & (events | POLLERR | POLLHUP)) != 0; });
  return wait_to_transfer(machine, thread, timeout_of(*socket, events));
}

Attempt receive_from_socket(Machine& machine, Thread& thread, const Transfer& transfer) {
  const Settling settling(*thread.call);
  const SocketPointer& socket = thread.call->socket;
  if (const auto result = try_to_receive(machine, thread, transfer)) return thread.answer(*result);
  if (!may_wait(thread, transfer)) return thread.answer(-EAGAIN);
  if (socket->is_udp) return wait_for_socket(machine, thread, socket, POLLIN);
  thread.watch([socket, known = socket->inbox.size()] {
    return socket->inbox.size() != known || socket->input_has_ended;
  });
  return wait_to_transfer(machine, thread, timeout_of(*socket, POLLIN));
}

Attempt send_to_socket(Machine& machine, Thread& thread, const Transfer& transfer) {
  const Settling settling(*thread.call);
  if (const auto result = try_to_send(machine, thread, transfer)) return thread.answer(*result);
  if (!may_wait(thread, transfer)) return thread.answer(-EAGAIN);
  return wait_for_socket(machine, thread, thread.call->socket, POLLOUT);
}

// It waits only for the first message, as with MSG_WAITFORONE.
Attempt many_messages_call(Machine& machine, Thread& thread) {
  const bool sends = thread.number() == SYS_sendmmsg;
  if (!find_socket(machine, thread)) return many_messages_in_kernel(machine, thread, sends);
  const Settling settling(*thread.call);
  const unsigned most = std::min<unsigned>(thread.argument(2) & UINT_MAX, IOV_MAX);
  unsigned count = 0;
  try {
    for (bool is_whole = true; count < most && is_whole; ++count) {
      const Address header = thread.argument(1) + count * sizeof(mmsghdr);
      const Transfer transfer =
          transfer_of_message(thread, header, thread.integer(3) | MSG_DONTWAIT);
      if (count > 0 && (thread.call->socket->events() & (POLLERR | POLLHUP)) != 0) break;
      const auto result = (sends ? try_to_send : try_to_receive)(machine, thread, transfer);
      thread.call->transferred = 0;
      if (!result) break;
      thread.put(header + offsetof(mmsghdr, msg_len), static_cast<unsigned>(or_throw(*result)));
      is_whole = !sends || std::cmp_equal(*result, size_of(transfer.buffers));
    }
  } catch (const CallError&) {
    if (count == 0) throw;
  }
  if (count > 0 || most == 0) return thread.answer(count);
  if (!may_wait(thread, {.buffers = {}, .message_flags = thread.integer(3)}))
    return thread.answer(-EAGAIN);
  return wait_for_socket(machine, thread, thread.call->socket, sends ? POLLOUT : POLLIN);
}

}  // namespace synchrodb::supervisor
