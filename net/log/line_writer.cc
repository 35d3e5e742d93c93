#include "net/log/line_writer.h"

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <string_view>
#include <thread>
#include <utility>

namespace synchrodb::net {
namespace {

constexpr std::size_t kMaxQueuedBytes = std::size_t{1} << 20;

bool write_whole_line(int fd, std::string_view rest) {
  while (!rest.empty()) {
    const ssize_t written = ::write(fd, rest.data(), rest.size());
    if (written > 0) {
      rest.remove_prefix(static_cast<std::size_t>(written));
    } else if (written < 0 && errno == EAGAIN) {
      pollfd writable{fd, POLLOUT, 0};
      ::poll(&writable, 1, -1);
    } else if (written == 0 || errno != EINTR) {
      return false;
    }
  }
  return true;
}

}  // namespace

LineWriter::LineWriter(int fd, Notice notice) : fd_(fd), notice_(std::move(notice)) {}

LineWriter& LineWriter::start(int fd, Notice notice) {
  auto* writer = new LineWriter(fd, std::move(notice));
  // The thread inherits the mask. It must not get the signals that the event loop waits for.
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  std::thread([writer] { writer->run(); }).detach();
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return *writer;
}

void LineWriter::add(std::string line) {
  {
    const std::lock_guard lock(mutex_);
    bytes_ += line.size();
    lines_.push_back(std::move(line));
    ++unwritten_;
    while (bytes_ > kMaxQueuedBytes && lines_.size() > 1) {
      bytes_ -= lines_.front().size();
      lines_.pop_front();
      --unwritten_;
      ++dropped_;
    }
  }
  work_.notify_one();
}

void LineWriter::await_briefly() {
  using namespace std::chrono_literals;
  std::unique_lock lock(mutex_);
  const auto begin = std::chrono::steady_clock::now();
  if (begin >= next_allowance_) {
    next_allowance_ = begin + 500ms;
    allowance_ = 5ms;
  }
  if (allowance_ <= 0ms) return;
  idle_.wait_until(lock, begin + allowance_, [this] { return unwritten_ == 0; });
  allowance_ -= std::chrono::steady_clock::now() - begin;
}

void LineWriter::run_in_thread(std::function<void()> task) {
  const std::lock_guard lock(mutex_);
  task_ = std::move(task);
  work_.notify_one();
}

void LineWriter::drain() const {
  constexpr int kMaxStalledMs = 2'000;
  constexpr int kMaxTotalMs = 10'000;
  std::uint64_t seen = written_;
  for (int total = 0, stalled = 0; unwritten_ > 0 && stalled < kMaxStalledMs && total < kMaxTotalMs;
       ++total) {
    ::poll(nullptr, 0, 1);
    const std::uint64_t now = written_;
    stalled = std::exchange(seen, now) == now ? stalled + 1 : 0;
  }
}

void LineWriter::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    work_.wait(lock, [this] { return task_ || !lines_.empty(); });
    if (const std::function<void()> task = std::exchange(task_, nullptr)) {
      lock.unlock();
      task();
      lock.lock();
      continue;
    }
    const std::string line = std::move(lines_.front());
    lines_.pop_front();
    bytes_ -= line.size();
    lock.unlock();
    write_line(line);
    lock.lock();
    if (--unwritten_ == 0) idle_.notify_all();
  }
}

void LineWriter::write_line(const std::string& line) {
  const std::uint64_t dropped = dropped_;
  if (dropped > reported_ && write_whole_line(fd_, notice_(dropped - reported_)))
    reported_ = dropped;
  ++(write_whole_line(fd_, line) ? written_ : dropped_);
}

}  // namespace synchrodb::net
