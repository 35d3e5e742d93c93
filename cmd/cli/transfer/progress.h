// What keeps long work responsive: it shows progress on standard error, lets background I/O run,
// and ends the work with a Failure after SIGINT or SIGTERM.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "cmd/cli/common/context.h"
#include "cmd/cli/transfer/files.h"
#include "engine/rdb_file/encoded_value.h"

namespace synchrodb::cli::transfer {

// Between two looks at a connection on which nothing has arrived.
inline constexpr kj::Duration kIdlePause = 5 * kj::MILLISECONDS;

class Progress {
 public:
  using Clock = std::chrono::steady_clock;

  explicit Progress(const Context& context);
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Redrawn in place on a terminal; elsewhere printed every few seconds. Empty: nothing to show.
  void show(std::string status);
  // How far one long step has come. It follows the status until the next show().
  void show_detail(const std::string& detail) { detail_ = " (" + detail + ")"; }
  // A line that stays.
  void say(const std::string& line);

  // To be called several times a second.
  void tick();
  // Ticks every few MiB of work, and then releases the pages of `file`, which may be null.
  rdb_file::Pace pace(const MappedFile* file = nullptr);

  // Ticks meanwhile. Throws Outage if `work` fails, or takes longer than --timeout.
  void await(kj::Promise<void> work, const std::string& peer);
  void sleep(kj::Duration duration);
  void sleep_until(Clock::time_point end);
  bool timed_out(Clock::time_point since) const;

 private:
  void erase();

  const Context& context_;
  bool terminal_;
  bool drawn_ = false;
  std::string status_;
  std::string detail_;
  Clock::time_point shown_ = Clock::now();
};

// "1,234 keys"; `noun` takes an s.
std::string counted(std::uint64_t count, const std::string& noun);

}  // namespace synchrodb::cli::transfer
