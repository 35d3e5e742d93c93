#include "cmd/cli/transfer/import/cut_over_signal.h"

#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <csignal>

namespace synchrodb::cli::transfer {
namespace {

volatile std::sig_atomic_t cut_over_flag = 0;

// A process in the background would be stopped if it touched the terminal.
bool owns_terminal() {
  return ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
}

}  // namespace

// KJ reserves SIGUSR1.
void listen_for_cut_over() {
  std::signal(SIGUSR2, [](int) { cut_over_flag = 1; });
}

std::string cut_over_instructions() {
  const std::string kill = "kill -USR2 " + std::to_string(::getpid());
  if (!owns_terminal()) return "run: " + kill;
  ::tcflush(STDIN_FILENO, TCIFLUSH);
  return "press Enter (or run: " + kill + ")";
}

bool cut_over_requested() {
  pollfd input{STDIN_FILENO, POLLIN, 0};
  std::array<char, 256> line{};
  if (owns_terminal() && ::poll(&input, 1, 0) > 0 &&
      ::read(STDIN_FILENO, line.data(), line.size()) > 0) {
    cut_over_flag = 1;
  }
  return cut_over_flag != 0;
}

}  // namespace synchrodb::cli::transfer
