#include "sim/systems/programs/supervisor/handlers/terminals.h"

#include <fcntl.h>
#include <linux/major.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <termios.h>

#include "sim/systems/programs/supervisor/handlers/transfers.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kTerminalPieceBytes = 64 << 10;

bool is_master(const Fd& file) {
  return file.status().st_rdev == makedev(TTYAUX_MAJOR, 2);
}

// Has the kernel take in what was typed, with its echo and its signals. Nothing can hurry it while
// earlier input lies unread.
void pass_on_input(const Fd& master) {
  constexpr int kPatienceMs = 2;
  const Fd slave(::ioctl(master.get(), TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC));
  if (!slave || (slave.ready(POLLIN) & POLLIN) == 0) return;
  while (::poll(nullptr, 0, kPatienceMs) < 0) {
  }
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

Attempt write_terminal(const Machine& machine, Thread& thread, const std::vector<iovec>& buffers,
                       Fd file) {
  std::size_t& written = thread.call->transferred;
  const long sent =
      file.write_without_waiting(thread.gather(buffers, written, kTerminalPieceBytes));
  if (is_master(file)) pass_on_input(file);
  written += static_cast<std::size_t>(std::max(sent, 0L));
  if (written < size_of(buffers) && (sent >= 0 || sent == -EAGAIN) && file.blocking())
    return wait_for_file(machine, thread, std::move(file), POLLOUT);
  return thread.answer(written > 0 ? static_cast<long>(written) : sent);
}

}  // namespace synchrodb::supervisor
