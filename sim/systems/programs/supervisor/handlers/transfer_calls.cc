// Reading and writing files, pipes, devices and the kernel's own sockets.
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <climits>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/handlers/terminals.h"
#include "sim/systems/programs/supervisor/handlers/transfers.h"
#include "sim/systems/programs/supervisor/network/netlink.h"

namespace synchrodb::supervisor {
namespace {

// A longer write is a short one.
constexpr std::size_t kMaxFileWriteBytes = 256 << 20;
constexpr std::size_t kMaxRandomBytes = 1 << 20;
constexpr std::size_t kPieceBytes = 256 << 10;
// The rest of a message that a program peeks at is looked for so often.
constexpr Nanoseconds kPeekInterval = kMillisecond;

bool may_block(const Transfer& transfer, const Fd& file) {
  return (transfer.message_flags & MSG_DONTWAIT) == 0 && (transfer.file_flags & RWF_NOWAIT) == 0 &&
         file.blocking();
}

Attempt give_entropy(Machine& machine, Thread& thread, const std::vector<iovec>& buffers) {
  const std::size_t size = std::min(size_of(buffers), kMaxRandomBytes);
  thread.scatter(buffers, 0, machine.entropy.bytes(size));
  return thread.answer(static_cast<long>(size));
}

bool is_random_device(const struct stat& file) {
  return S_ISCHR(file.st_mode) && (file.st_rdev == makedev(1, 8) || file.st_rdev == makedev(1, 9));
}

std::size_t readable_bytes(const Fd& file) {
  int bytes = 0;
  ::ioctl(file.get(), FIONREAD, &bytes);
  return static_cast<std::size_t>(bytes);
}

// True for a pipe too.
bool is_stream(const Fd& file) {
  int type = SOCK_STREAM;
  socklen_t size = sizeof type;
  ::getsockopt(file.get(), SOL_SOCKET, SO_TYPE, &type, &size);
  return type == SOCK_STREAM;
}

// With MSG_WAITALL the kernel would wait for the rest, so the supervisor receives it in pieces.
Attempt receive_all(const Machine& machine, Thread& thread, const Transfer& transfer, Fd file) {
  std::size_t& received = thread.call->transferred;
  const std::size_t wanted = size_of(transfer.buffers);
  const bool is_whole = readable_bytes(file) >= wanted || (file.ready(POLLRDHUP) & POLLRDHUP) != 0;
  if (received == 0 && is_whole) return thread.proceed();
  if ((transfer.message_flags & MSG_PEEK) != 0) {
    return thread.is_interrupted() ? thread.restart_or_interrupt()
                                   : thread.wait_until(machine.clock.after(kPeekInterval));
  }
  std::string piece(std::min(wanted - received, kPieceBytes), '\0');
  const long got = ::recv(file.get(), piece.data(), piece.size(), MSG_DONTWAIT);
  if (got < 0 && received == 0) return thread.answer(-errno);
  piece.resize(static_cast<std::size_t>(std::max(got, 0L)));
  thread.scatter(transfer.buffers, received, piece);
  received += piece.size();
  if (transfer.header != 0) {
    thread.put(transfer.header + offsetof(msghdr, msg_controllen), std::size_t{0});
    thread.put(transfer.header + offsetof(msghdr, msg_flags), 0);
  }
  thread.put(transfer.name_size_at, socklen_t{0});
  if (piece.empty() || received == wanted) return thread.answer(static_cast<long>(received));
  return wait_for_file(machine, thread, std::move(file), POLLIN);
}

// All of a file is in memory, though a tmpfs does not take RWF_NOWAIT.
Attempt transfer_in_kernel(Thread& thread, const Transfer& transfer) {
  if ((transfer.file_flags & RWF_NOWAIT) == 0) return thread.proceed();
  Arguments arguments = thread.arguments();
  arguments[5] &= ~std::uint64_t{RWF_NOWAIT};
  return thread.answer(thread.execute(thread.number(), arguments));
}

Attempt write_file(Machine& machine, Thread& thread, const Transfer& transfer, Fd file,
                   const struct stat& status) {
  constexpr off_t kMaxFileBytes = off_t{2} << 30;
  constexpr int kKnownFlags = RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT | RWF_APPEND;
  if (status.st_blocks * S_BLKSIZE > kMaxFileBytes) throw GaveUp("floods a file in memory");
  const int flags = write_flags(file, transfer.file_flags);
  const bool is_send = thread.number() == SYS_sendto || thread.number() == SYS_sendmsg;
  if ((flags & O_ACCMODE) == O_RDONLY || is_send) return thread.proceed();
  if ((flags & O_DIRECT) != 0) check_alignment(file, transfer);
  if (machine.disk.id_of(status) == 0 && (flags & O_DSYNC) == 0) {
    machine.disk.touch(status);
    return transfer_in_kernel(thread, transfer);
  }
  if ((transfer.file_flags & ~kKnownFlags) != 0) {
    return machine.refusals.refuse(thread, Refusal::kProbe, "a flag of pwritev2", EOPNOTSUPP);
  }
  std::string bytes = thread.gather(transfer.buffers, 0, kMaxFileWriteBytes);
  write_to_file(machine, thread, {std::move(file), flags, transfer.offset, std::move(bytes)},
                when_done(machine, thread));
  return attempt_call(machine, thread);
}

// A long write could block halfway, so the supervisor makes it in pieces.
Attempt write_blocking(const Machine& machine, Thread& thread, const Transfer& transfer, Fd file) {
  std::size_t& written = thread.call->transferred;
  const short ready = file.ready(POLLOUT);
  if (ready == 0) return wait_for_file(machine, thread, std::move(file), POLLOUT);
  const std::size_t size = size_of(transfer.buffers);
  const bool passes_descriptors =
      transfer.header != 0 && thread.get<msghdr>(transfer.header).msg_controllen != 0;
  if (written == 0 && (ready != POLLOUT || size <= PIPE_BUF || !is_stream(file)))
    return thread.proceed();
  long sent = 0;
  if (written == 0 && passes_descriptors) {
    sent = thread.execute(
        SYS_sendmsg, {thread.argument(0), thread.argument(1), thread.argument(2) | MSG_DONTWAIT});
  } else {
    sent = file.write_without_waiting(thread.gather(transfer.buffers, written, kPieceBytes));
  }
  if (sent < 0 && sent != -EAGAIN) {
    return thread.answer(written > 0 ? static_cast<long>(written) : sent);
  }
  written += static_cast<std::size_t>(std::max(sent, 0L));
  if (written == size) return thread.answer(static_cast<long>(written));
  return wait_for_file(machine, thread, std::move(file), POLLOUT);
}

// Nothing: the pipe stands in for neither a timerfd nor a signalfd.
std::optional<Attempt> read_stand_in(Machine& machine, Thread& thread, const Transfer& transfer,
                                     Fd& file, const struct stat& status) {
  std::optional<long> result = machine.timers.read(thread, status, transfer.buffers);
  if (!result) result = read_signals(thread, status, transfer.buffers);
  if (!result) return std::nullopt;
  if (*result != -EAGAIN || !may_block(transfer, file)) return thread.answer(*result);
  return wait_for_file(machine, thread, std::move(file), POLLIN);
}

}  // namespace

Transfer transfer_of_message(const Thread& thread, Address header, int flags) {
  const auto message = thread.get<msghdr>(header);
  if (message.msg_iovlen > IOV_MAX) throw CallError{EMSGSIZE};
  return {.buffers =
              thread.read_buffers(reinterpret_cast<Address>(message.msg_iov), message.msg_iovlen),
          .message_flags = flags,
          .name = reinterpret_cast<Address>(message.msg_name),
          .name_size = message.msg_namelen,
          .name_size_at = header + offsetof(msghdr, msg_namelen),
          .header = header};
}

Transfer transfer_of(const Thread& thread) {
  const long call = thread.number();
  const auto is = [call](auto... numbers) { return ((call == numbers) || ...); };
  if (is(SYS_recvmsg, SYS_sendmsg))
    return transfer_of_message(thread, thread.argument(1), thread.integer(2));
  Transfer transfer{{{reinterpret_cast<void*>(thread.argument(1)), thread.argument(2)}}};
  if (is(SYS_recvfrom, SYS_sendto)) {
    transfer.message_flags = thread.integer(3);
    transfer.name = thread.argument(4);
    (call == SYS_sendto ? transfer.name_size : transfer.name_size_at) = thread.argument(5);
  } else if (!is(SYS_read, SYS_write, SYS_pread64, SYS_pwrite64)) {
    transfer.buffers = thread.read_buffers(thread.argument(1), thread.argument(2));
  }
  const bool has_flags = is(SYS_preadv2, SYS_pwritev2);
  const auto offset = static_cast<off_t>(thread.argument(3));
  if (is(SYS_pread64, SYS_pwrite64, SYS_preadv, SYS_pwritev) || (has_flags && offset != -1))
    transfer.offset = offset;
  if (has_flags) transfer.file_flags = thread.integer(5);
  return transfer;
}

Attempt wait_to_transfer(const Machine& machine, Thread& thread, Nanoseconds timeout) {
  CallState& call = *thread.call;
  if (timeout > 0 && call.deadline.time == kNever) call.deadline = machine.clock.after(timeout);
  const bool late = machine.clock.passed(call.deadline);
  if (!late && !thread.is_interrupted()) return thread.wait_until(call.deadline);
  if (call.transferred > 0) return thread.answer(static_cast<long>(call.transferred));
  if (late) return thread.answer(thread.number() == SYS_connect ? -EINPROGRESS : -EAGAIN);
  return timeout > 0 ? thread.answer(-EINTR) : thread.restart_or_interrupt();
}

Attempt wait_for_file(const Machine& machine, Thread& thread, Fd file, short events) {
  timeval limit{};
  socklen_t size = sizeof limit;
  ::getsockopt(file.get(), SOL_SOCKET, events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO, &limit, &size);
  thread.watch(std::move(file), events);
  return wait_to_transfer(machine, thread, limit.tv_sec * kSecond + limit.tv_usec * kMicrosecond);
}

Attempt read_call(Machine& machine, Thread& thread) {
  const Transfer transfer = transfer_of(thread);
  if (thread.call->socket) return receive_from_socket(machine, thread, transfer);
  Fd file = thread.borrow(thread.integer(0));
  const struct stat status = file.status();
  if (is_random_device(status)) return give_entropy(machine, thread, transfer.buffers);
  if (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode)) {
    if (machine.has_direct_files && (file.flags() & O_DIRECT) != 0) check_alignment(file, transfer);
    return transfer_in_kernel(thread, transfer);
  }
  if (is_terminal(status) && !transfer.offset)
    return read_terminal(machine, thread, transfer.buffers, std::move(file));
  if (S_ISCHR(status.st_mode) || transfer.offset) return thread.proceed_uninterrupted();
  thread.call->socket = machine.network.table.find(status);
  if (thread.call->socket) {
    thread.call->near = std::move(file);
    return receive_from_socket(machine, thread, transfer);
  }
  if (thread.integer(0) == 0 && machine.refusals.awaits_input(thread) && readable_bytes(file) > 0)
    note_input(machine, thread, nullptr);
  if (S_ISFIFO(status.st_mode)) {
    if (const auto read = read_stand_in(machine, thread, transfer, file, status)) return *read;
    if ((file.flags() & O_ACCMODE) == O_WRONLY) return thread.proceed();
  } else if (S_ISSOCK(status.st_mode) && is_netlink(file) && file.ready(POLLIN) != 0) {
    if (!transfer.buffers.empty()) return receive_from_netlink(thread, transfer.buffers[0]);
  }
  const bool never_waits = (transfer.message_flags & (MSG_OOB | MSG_ERRQUEUE)) != 0;
  if (never_waits || !may_block(transfer, file)) return thread.proceed();
  if (size_of(transfer.buffers) == 0 && transfer.header == 0) return thread.proceed();
  if (file.ready(POLLIN) == 0) return wait_for_file(machine, thread, std::move(file), POLLIN);
  if ((transfer.message_flags & MSG_WAITALL) == 0 || !is_stream(file)) return thread.proceed();
  return receive_all(machine, thread, transfer, std::move(file));
}

Attempt write_call(Machine& machine, Thread& thread) {
  const Transfer transfer = transfer_of(thread);
  if (thread.call->socket) return send_to_socket(machine, thread, transfer);
  Fd file = thread.borrow(thread.integer(0));
  const struct stat status = file.status();
  if (S_ISREG(status.st_mode))
    return write_file(machine, thread, transfer, std::move(file), status);
  if (is_terminal(status) && !transfer.offset)
    return write_terminal(machine, thread, transfer.buffers, std::move(file));
  if (S_ISCHR(status.st_mode) || transfer.offset) return thread.proceed();
  thread.call->socket = machine.network.table.find(status);
  if (thread.call->socket) {
    thread.call->near = std::move(file);
    return send_to_socket(machine, thread, transfer);
  }
  check_unix_address(machine, thread, transfer.name, transfer.name_size);
  if ((file.flags() & O_ACCMODE) == O_RDONLY || !may_block(transfer, file)) return thread.proceed();
  return write_blocking(machine, thread, transfer, std::move(file));
}

Attempt getrandom_call(Machine& machine, Thread& thread) {
  return give_entropy(machine, thread,
                      {{reinterpret_cast<void*>(thread.argument(0)), thread.argument(1)}});
}

}  // namespace synchrodb::supervisor
