// Writes lines to a file from a thread of its own, so that a pipe that nobody reads, or a disk that
// hangs, blocks nobody else. All calls are thread-safe.
//
// The queue is bounded. When it is full the oldest lines are dropped, because the last ones before
// an exit say why. A notice then takes their place.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>

namespace synchrodb::net {

// It is never destroyed: its thread may be stuck in a write when the process ends.
class LineWriter {
 public:
  // Makes the line that reports so many dropped ones.
  using Notice = std::function<std::string(std::uint64_t dropped)>;

  // `fd` stays open for good.
  static LineWriter& start(int fd, Notice notice);
  ~LineWriter() = delete;

  void add(std::string line);
  // Gives the thread a moment to catch up, so that a line is usually in its file before the effects
  // of its event are seen. All callers together wait for 1% of the time at most.
  void await_briefly();
  // The thread runs `task` before its next line, in the place of a task that has not begun.
  void run_in_thread(std::function<void()> task);
  // Waits until all lines are written, unless the file stops taking them. Safe in a signal handler.
  void drain() const;

  std::uint64_t dropped() const { return dropped_; }

 private:
  LineWriter(int fd, Notice notice);

  [[noreturn]] void run();
  void write_line(const std::string& line);

  const int fd_;
  const Notice notice_;
  std::mutex mutex_;
  std::condition_variable work_;
  std::condition_variable idle_;
  std::deque<std::string> lines_;
  std::size_t bytes_ = 0;
  std::function<void()> task_;
  std::chrono::steady_clock::time_point next_allowance_;
  std::chrono::steady_clock::duration allowance_{};  // for await_briefly(), until then
  std::atomic<std::uint64_t> unwritten_ = 0;         // with the line that is being written
  std::atomic<std::uint64_t> written_ = 0;
  std::atomic<std::uint64_t> dropped_ = 0;
  std::uint64_t reported_ = 0;  // of the dropped lines; only the thread uses it
};

}  // namespace synchrodb::net
