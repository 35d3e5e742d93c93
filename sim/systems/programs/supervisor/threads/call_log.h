// The record of a machine's system calls. It only watches, so a run is the same with and without.
//
// The outline has 16 bytes for each call or signal at which a thread stops anyway. It is cheap
// enough for every run, and tells afterwards where two of them have parted. The trace has a line
// for every call, with its arguments and its result. For that, all calls stop twice.
//
// The machines of a run take turns, so they append to the same two files, in the order of the run.
// bindings/python/synchrodb/guests/system_calls.py reads them.
#pragma once

#include <map>
#include <string>

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

// An inherited descriptor. Nothing is appended once the file has `limit` bytes.
struct LogFile {
  int descriptor = -1;
  std::int64_t limit = 0;
};

struct CallLogOptions {
  LogFile outline;
  LogFile trace;
  Nanoseconds trace_since = 0;  // in the run's time
};

class CallLog {
 public:
  CallLog(const CallLogOptions& options, std::uint32_t machine, const Clock& clock)
      : options_(options), machine_(machine), clock_(clock), traces_(options.trace.limit > 0) {}

  // Whether the calls that usually pass the filter must stop.
  bool traces() const { return traces_; }
  // The run's time, at the moment when the machine's clock read `now`.
  void set_time(Nanoseconds of_run, Nanoseconds now) { time_offset_ = of_run - now; }
  Nanoseconds time() const { return clock_.now() + time_offset_; }

  // `what`: the number of a call, or minus that of a signal.
  void add_to_outline(const Thread& thread, long what);

  void on_call(const Thread& thread, const user_regs_struct& registers);
  // Whether the trace needs the result of the call in which the thread is.
  bool awaits_result(const Thread& thread) const { return open_calls_.contains(thread.id()); }
  void on_wait(const Thread& thread);
  void on_return(const Thread& thread, long result);
  void on_exec(const Thread& thread);
  void on_signal(const Thread& thread, int signal);
  void on_death(pid_t thread);

  // Call it before another machine gets its turn.
  void flush();

 private:
  struct OpenCall {
    long number;
    Arguments arguments;
    std::string line;  // from the process to the arguments
    bool has_waited = false;
  };

  std::string describe_caller(const Thread& thread);
  void add_line(std::string_view call, std::string_view result, std::uint64_t checksum = 0);

  CallLogOptions options_;
  std::uint32_t machine_;
  const Clock& clock_;
  bool traces_;
  Nanoseconds time_offset_ = 0;
  std::string outline_;
  std::string trace_;
  std::map<pid_t, OpenCall> open_calls_;
  std::map<pid_t, std::string> programs_;  // by process
};

}  // namespace synchrodb::supervisor
