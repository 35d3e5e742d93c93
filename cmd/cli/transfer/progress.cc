#include "cmd/cli/transfer/progress.h"

#include <unistd.h>

#include <csignal>
#include <iostream>
#include <utility>

#include "cmd/cli/transfer/failure.h"
#include "net/log/terminal.h"

namespace synchrodb::cli::transfer {
namespace {

constexpr kj::Duration kTickInterval = 100 * kj::MILLISECONDS;
constexpr std::chrono::milliseconds kRedrawInterval{200};
constexpr std::chrono::milliseconds kLogInterval{5000};

volatile std::sig_atomic_t interrupting_signal = 0;

void on_interrupt(int number) {
  interrupting_signal = number;
}

}  // namespace

Progress::Progress(const Context& context)
    : context_(context), terminal_(::isatty(STDERR_FILENO) != 0) {
  struct sigaction action {};
  action.sa_handler = on_interrupt;
  action.sa_flags = static_cast<int>(SA_RESETHAND);  // a second signal ends the process at once
  ::sigaction(SIGINT, &action, nullptr);
  ::sigaction(SIGTERM, &action, nullptr);
}

Progress::~Progress() {
  erase();
}

void Progress::erase() {
  if (std::exchange(drawn_, false)) std::cerr << "\r\x1b[K";
}

void Progress::show(std::string status) {
  status_ = std::move(status);
  detail_.clear();
  if (status_.empty()) erase();
}

void Progress::say(const std::string& line) {
  erase();
  std::cerr << net::without_controls(line) + "\n";
}

void Progress::tick() {
  context_.io.waitScope.poll();
  if (interrupting_signal != 0) {
    throw Failure("interrupted", kExitSignal + std::exchange(interrupting_signal, 0));
  }
  const Clock::time_point now = Clock::now();
  if (status_.empty() || now - shown_ < (terminal_ ? kRedrawInterval : kLogInterval)) return;
  shown_ = now;
  erase();
  std::cerr << status_ + detail_ + (terminal_ ? "" : "\n");
  drawn_ = terminal_;
}

rdb_file::Pace Progress::pace(const MappedFile* file) {
  constexpr std::size_t kBytesPerTick = std::size_t{4} << 20;
  constexpr std::size_t kBytesPerCall = 32;
  return [this, file, done = std::size_t{0}](std::size_t bytes) mutable {
    done += bytes + kBytesPerCall;
    if (done < kBytesPerTick) return;
    done = 0;
    if (file != nullptr) file->release();
    tick();
  };
}

bool Progress::timed_out(Clock::time_point since) const {
  return Clock::now() - since > std::chrono::duration<double>(context_.options.timeout_seconds);
}

void Progress::await(kj::Promise<void> work, const std::string& peer) {
  const Clock::time_point begin = Clock::now();
  kj::ForkedPromise<void> shared = work.fork();
  while (true) {
    tick();
    auto done = shared.addBranch().then([] { return true; });
    auto late = context_.dialer.timer().afterDelay(kTickInterval).then([] { return false; });
    try {
      if (done.exclusiveJoin(kj::mv(late)).wait(context_.io.waitScope)) return;
    } catch (const kj::Exception& exception) {
      throw Outage("no connection to " + peer + ": " + net::error_of(exception).message);
    }
    if (timed_out(begin)) throw Outage(peer + " does not answer; --timeout allows more time");
  }
}

void Progress::sleep(kj::Duration duration) {
  tick();
  context_.dialer.timer().afterDelay(duration).wait(context_.io.waitScope);
}

void Progress::sleep_until(Clock::time_point end) {
  while (Clock::now() < end) sleep(10 * kj::MILLISECONDS);
}

std::string counted(std::uint64_t count, const std::string& noun) {
  std::string digits = std::to_string(count);
  for (std::size_t at = digits.size(); at > 3; at -= 3) digits.insert(at - 3, ",");
  return digits + " " + noun + (count == 1 ? "" : "s");
}

}  // namespace synchrodb::cli::transfer
