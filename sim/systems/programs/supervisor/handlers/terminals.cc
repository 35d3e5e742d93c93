#include "sim/systems/programs/supervisor/handlers/terminals.h"

#include <fcntl.h>
#include <linux/major.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <termios.h>

#include <climits>
#include <filesystem>
#include <format>

#include "sim/systems/programs/supervisor/handlers/transfers.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kTerminalPieceBytes = 64 << 10;

bool is_master(const Fd& file) {
  return file.status().st_rdev == makedev(TTYAUX_MAJOR, 2);
}

int unread_bytes(const Fd& file) {
  int bytes = 0;
  ::ioctl(file.get(), FIONREAD, &bytes);
  return bytes;
}

// Polling makes the kernel finish, unless earlier bytes lie unread. Then this waits in real time
// until `expected` bytes are there, or for long enough.
void await_bytes(const Fd& reader, int expected, int milliseconds) {
  constexpr int kBufferBytes = 4'095;
  if (!reader || (reader.ready(POLLIN) & POLLIN) == 0) return;
  for (; milliseconds > 0 && unread_bytes(reader) < std::min(expected, kBufferBytes);
       --milliseconds)
    ::poll(nullptr, 0, 1);
}

// Empty: no program has it open. To hold it for longer would keep the terminal from hanging up.
Fd master_of(Machine& machine, const Fd& terminal) {
  const auto device_of = [](const Fd& file) {
    unsigned device = 0;
    ::ioctl(file.get(), TIOCGDEV, &device);
    return device;
  };
  for (const auto& [id, thread] : machine.processes.threads()) {
    if (!thread.is_main()) continue;
    std::error_code gone;
    for (const auto& entry :
         std::filesystem::directory_iterator(std::format("/proc/{}/fd", id), gone)) {
      if (std::filesystem::read_symlink(entry, gone).filename() != "ptmx") continue;
      Fd file = thread.try_borrow(std::stoi(entry.path().filename()));
      if (device_of(file) == device_of(terminal)) return file;
    }
  }
  return {};
}

// Nobody can tell how many bytes the line discipline makes of what is typed, or of its echo.
long type_into(const Fd& master, std::string_view bytes) {
  constexpr int kPatienceMs = 2;
  const Fd slave(::ioctl(master.get(), TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC));
  const int input = unread_bytes(slave);
  const int output = unread_bytes(master);
  const long sent = master.write_without_waiting(bytes);
  await_bytes(slave, input > 0 ? INT_MAX : 0, kPatienceMs);
  await_bytes(master, output > 0 ? INT_MAX : 0, kPatienceMs);
  return sent;
}

long print_on(Machine& machine, const Fd& slave, std::string_view bytes) {
  constexpr int kPatienceMs = 100;
  const Fd master = master_of(machine, slave);
  termios settings{};
  ::tcgetattr(slave.get(), &settings);
  const bool adds_returns = (settings.c_oflag & (OPOST | ONLCR)) == (OPOST | ONLCR);
  const int before = unread_bytes(master);
  const long sent = slave.write_without_waiting(bytes);
  bytes = bytes.substr(0, static_cast<std::size_t>(std::max(sent, 0L)));
  const long added = std::ssize(bytes) + (adds_returns ? std::ranges::count(bytes, '\n') : 0);
  await_bytes(master, before + static_cast<int>(added), kPatienceMs);
  return sent;
}

}  // namespace

bool is_terminal(const struct stat& file) {
  const unsigned kind = major(file.st_rdev);
  return S_ISCHR(file.st_mode) && (kind == TTYAUX_MAJOR || kind == UNIX98_PTY_SLAVE_MAJOR);
}

Attempt read_terminal(const Machine& machine, Thread& thread, const std::vector<iovec>& buffers,
                      Fd file) {
  constexpr Nanoseconds kUnitOfVtime = 100 * kMillisecond;
  termios settings{};
  const bool is_slave = !is_master(file) && ::tcgetattr(file.get(), &settings) == 0;
  const bool by_lines = is_slave && (settings.c_lflag & ICANON) != 0;
  if (file.blocking() && size_of(buffers) > 0 && file.ready(POLLIN) == 0) {
    const bool has_timeout = is_slave && !by_lines && settings.c_cc[VMIN] == 0;
    if (has_timeout && thread.call->first)
      thread.call->deadline = machine.clock.after(settings.c_cc[VTIME] * kUnitOfVtime);
    if (machine.clock.passed(thread.call->deadline)) return thread.answer(0);
    return wait_for_file(machine, thread, std::move(file), POLLIN);
  }
  std::string bytes(std::min(size_of(buffers), kTerminalPieceBytes), '\0');
  std::size_t size = 0;
  long got = 0;
  do {
    got = file.read_without_waiting(std::span(bytes).subspan(size));
    size += static_cast<std::size_t>(std::max(got, 0L));
  } while (got > 0 && size < bytes.size() && !by_lines);
  thread.scatter(buffers, 0, std::string_view(bytes).substr(0, size));
  return thread.answer(size > 0 ? static_cast<long>(size) : got);
}

Attempt write_terminal(Machine& machine, Thread& thread, const std::vector<iovec>& buffers,
                       Fd file) {
  std::size_t& written = thread.call->transferred;
  const std::string bytes = thread.gather(buffers, written, kTerminalPieceBytes);
  const long sent = is_master(file) ? type_into(file, bytes) : print_on(machine, file, bytes);
  written += static_cast<std::size_t>(std::max(sent, 0L));
  if (written < size_of(buffers) && (sent >= 0 || sent == -EAGAIN) && file.blocking())
    return wait_for_file(machine, thread, std::move(file), POLLOUT);
  return thread.answer(written > 0 ? static_cast<long>(written) : sent);
}

}  // namespace synchrodb::supervisor
