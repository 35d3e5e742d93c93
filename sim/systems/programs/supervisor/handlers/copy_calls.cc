// sendfile, copy_file_range and splice. Each looks at one piece of its source, writes what fits,
// and then takes so much from the source.
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/handlers/transfers.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kStreamPieceBytes = 256 << 10;
constexpr std::size_t kFilePieceBytes = 8 << 20;

struct CopyEnd {
  CopyEnd(Machine& machine, const Thread& thread, int descriptor, Address its_offset_at)
      : file(thread.borrow(descriptor)),
        status(file.status()),
        socket(machine.network.table.find(status)),
        offset_at(its_offset_at) {
    if (offset_at != 0) offset = thread.get<off_t>(offset_at);
    if (offset && !is_regular()) throw CallError{ESPIPE};
    if (offset && *offset < 0) throw CallError{EINVAL};
  }

  bool is_regular() const { return S_ISREG(status.st_mode); }
  off_t position() const { return offset.value_or(::lseek(file.get(), 0, SEEK_CUR)); }

  Fd file;
  struct stat status;
  SocketPointer socket;
  Address offset_at;
  std::optional<off_t> offset;
};

struct Copy {
  CopyEnd source;
  CopyEnd target;
  std::size_t most;
  bool never_waits;
};

Copy copy_of(Machine& machine, const Thread& thread) {
  const Arguments given = thread.arguments();
  if (thread.number() == SYS_sendfile) {
    return {{machine, thread, thread.integer(1), given[2]},
            {machine, thread, thread.integer(0), 0},
            given[3],
            false};
  }
  return {{machine, thread, thread.integer(0), given[1]},
          {machine, thread, thread.integer(2), given[3]},
          given[4],
          (given[5] & SPLICE_F_NONBLOCK) != 0};
}

void check_copy(const Thread& thread, const Copy& copy) {
  const auto& [source, target, most, never_waits] = copy;
  if ((source.file.flags() & O_ACCMODE) == O_WRONLY ||
      (target.file.flags() & O_ACCMODE) == O_RDONLY)
    throw CallError{EBADF};
  const bool is_range = thread.number() == SYS_copy_file_range;
  if (target.is_regular() && (target.file.flags() & O_APPEND) != 0)
    throw CallError{is_range ? EBADF : EINVAL};
  const bool has_pipe = S_ISFIFO(source.status.st_mode) || S_ISFIFO(target.status.st_mode);
  const bool suits = is_range ? source.is_regular() && target.is_regular() && thread.integer(5) == 0
                     : thread.number() == SYS_splice ? has_pipe
                                                     : source.is_regular();
  const bool can_peek =
      source.is_regular() || S_ISFIFO(source.status.st_mode) || S_ISSOCK(source.status.st_mode);
  const auto is_udp = [](const CopyEnd& end) { return end.socket && end.socket->is_udp; };
  if (!suits || !can_peek || is_udp(source) || is_udp(target)) throw CallError{EINVAL};
  const bool is_same =
      source.status.st_dev == target.status.st_dev && source.status.st_ino == target.status.st_ino;
  const off_t length = std::min<off_t>(static_cast<off_t>(std::min(most, kFilePieceBytes)),
                                       source.status.st_size - source.position());
  if (is_range && is_same && std::abs(source.position() - target.position()) < length)
    throw CallError{EINVAL};
}

long peek_pipe(const Fd& pipe, std::string& piece) {
  std::array<int, 2> ends{};
  must(::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK), "pipe");
  const Fd reading(ends[0]);
  const Fd writing(ends[1]);
  const long got = ::tee(pipe.get(), writing.get(), piece.size(), SPLICE_F_NONBLOCK);
  return got <= 0 ? got : ::read(reading.get(), piece.data(), piece.size());
}

// Empty at the source's end. Nothing: its bytes are yet to come.
std::optional<std::string> peek(const CopyEnd& source, std::size_t most) {
  if (source.socket) {
    return bytes_to_receive(*source.socket).transform([most](std::string_view bytes) {
      return std::string(bytes.substr(0, most));
    });
  }
  const off_t rest = source.is_regular() ? source.status.st_size - source.position() : 0;
  // The files of /proc have no size.
  std::string piece(std::min(most, std::max(static_cast<std::size_t>(std::max<off_t>(rest, 0)),
                                            kStreamPieceBytes)),
                    '\0');
  const int file = source.file.get();
  const long got = result_or_errno(
      source.is_regular() ? ::pread(file, piece.data(), piece.size(), source.position())
      : S_ISFIFO(source.status.st_mode)
          ? peek_pipe(source.file, piece)
          : ::recv(file, piece.data(), piece.size(), MSG_PEEK | MSG_DONTWAIT));
  if (got == -EAGAIN) return std::nullopt;
  piece.resize(static_cast<std::size_t>(or_throw(got)));
  return piece;
}

// Gives the call's result.
long finish_copy(Machine& machine, const Thread& thread, const Copy& copy, long written) {
  if (written <= 0) return written;
  const CopyEnd& source = copy.source;
  for (const CopyEnd* end : {&source, &copy.target}) {
    if (end->offset) thread.put(end->offset_at, *end->offset + written);
  }
  if (source.socket) {
    note_input(machine, thread, source.socket.get());
    machine.network.tcp.consume(*source.socket, static_cast<std::size_t>(written));
    source.socket->settle(source.file);
  } else if (!source.is_regular()) {
    std::string taken(static_cast<std::size_t>(written), '\0');
    source.file.read_without_waiting(taken);
  } else if (!source.offset) {
    ::lseek(source.file.get(), written, SEEK_CUR);
  }
  return written;
}

long write_piece(Machine& machine, const Thread& thread, const CopyEnd& target, std::string piece) {
  if (!target.socket) {
    const long written = target.file.write_without_waiting(piece);
    if (written == -EPIPE) machine.processes.send_signal(thread.process(), thread.id(), SIGPIPE);
    return written;
  }
  piece.resize(std::min(piece.size(), room_to_send(machine, thread, *target.socket, 0)));
  const long written = piece.empty() ? -EAGAIN : std::ssize(piece);
  machine.network.tcp.send(*target.socket, std::move(piece));
  target.socket->settle(target.file);
  return written;
}

Attempt wait_for_end(Machine& machine, Thread& thread, const Copy& copy, CopyEnd& end,
                     short events) {
  if (!end.file.blocking() || (copy.never_waits && S_ISFIFO(end.status.st_mode)))
    return thread.answer(-EAGAIN);
  return end.socket ? wait_for_socket(machine, thread, end.socket, events)
                    : wait_for_file(machine, thread, std::move(end.file), events);
}

// From a file to a socket, Linux goes on until all is sent or the call must not wait.
Attempt send_file(Machine& machine, Thread& thread, Copy& copy) {
  std::size_t& sent = thread.call->transferred;
  long written = 0;
  try {
    while (sent < copy.most) {
      const std::string piece =
          peek(copy.source, std::min(copy.most - sent, kStreamPieceBytes)).value_or("");
      written = piece.empty() ? 0 : write_piece(machine, thread, copy.target, piece);
      if (finish_copy(machine, thread, copy, written) <= 0) break;
      sent += static_cast<std::size_t>(written);
      if (copy.source.offset) *copy.source.offset += written;
    }
  } catch (const CallError& failure) {
    written = -failure.error;
  }
  if (written == -EAGAIN && copy.target.file.blocking())
    return wait_for_end(machine, thread, copy, copy.target, POLLOUT);
  return thread.answer(sent > 0 ? static_cast<long>(sent) : written);
}

}  // namespace

Attempt copy_call(Machine& machine, Thread& thread) {
  machine.network.notice_closes();
  const auto copy = std::make_shared<Copy>(copy_of(machine, thread));
  check_copy(thread, *copy);
  CopyEnd& target = copy->target;
  if (copy->most == 0) return thread.answer(0);
  if (copy->source.is_regular() && S_ISSOCK(target.status.st_mode))
    return send_file(machine, thread, *copy);
  const std::size_t most = target.is_regular() ? kFilePieceBytes : kStreamPieceBytes;
  std::optional<std::string> piece = peek(copy->source, std::min(copy->most, most));
  if (!piece) return wait_for_end(machine, thread, *copy, copy->source, POLLIN);
  if (piece->empty()) return thread.answer(0);
  if (!target.is_regular()) {
    const long written = write_piece(machine, thread, target, *std::move(piece));
    if (written == -EAGAIN) return wait_for_end(machine, thread, *copy, target, POLLOUT);
    return thread.answer(finish_copy(machine, thread, *copy, written));
  }
  const int flags = target.file.flags();
  write_to_file(machine, thread, {std::move(target.file), flags, target.offset, *std::move(piece)},
                when_done(machine, thread, [&machine, &thread, copy](long written) {
                  return finish_copy(machine, thread, *copy, written);
                }));
  return attempt_call(machine, thread);
}

}  // namespace synchrodb::supervisor
