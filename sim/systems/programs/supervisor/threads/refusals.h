// The record of all that a machine turns down, and that Linux would have done.
//
// The tester weighs a violation against it (synchrodb/guests/refusals.py). Most runtimes try
// something that is missing here and do without it, so the record also tells when a program has
// gone on after such a probe.
#pragma once

#include <map>
#include <set>
#include <string>

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

// What a refusal can do to a program.
enum class Refusal : std::uint8_t {
  kHabit,         // nothing: the C library or a runtime does without by itself
  kHabitAtStart,  // the same until the process has had input, and after that a probe
  kHarmless,      // nothing, but the user should know of it
  kProbe,         // most programs do without; one that cannot fails at once
  kCall,          // the program is told, and may fail or stop serving at any later time
  kSilent,        // the same, but the program is not told
  kDurability,    // the machine's next start misses data
  kData,          // data is missing at once
};

class Refusals {
 public:
  Refusals(const Clock& clock, Frames& outbox) : clock_(clock), outbox_(outbox) {}

  // Tells the simulator, once. `error`: the errno that the thread gets, if any.
  void record(pid_t process, Refusal kind, const std::string& what, int error = 0);
  void record(const Thread& thread, Refusal kind, const std::string& what, int error = 0) {
    record(thread.process().id, kind, what, error);
  }
  // Records it, and fails the call.
  Attempt refuse(Thread& thread, Refusal kind, const std::string& what, int error);

  // Input is a connection, bytes from one, or bytes of the standard input. A program that takes
  // input has survived its earlier probes. False: on_input() would change nothing.
  bool awaits_input(const Thread& thread) const;
  void on_input(const Thread& thread);
  void on_exec(const Process& process) { with_input_.erase(process.id); }
  // The process has exited with status 0.
  void on_success(const Process& process);

 private:
  struct Probe {
    pid_t process;
    Nanoseconds time;
    unsigned later_inputs = 0;
  };

  void send(std::string_view kind, int error, const std::string& what);
  template <class Predicate>
  void close_probes(Predicate is_survived);

  const Clock& clock_;
  Frames& outbox_;
  std::set<std::string> recorded_;
  std::map<std::string, Probe> open_probes_;
  std::set<pid_t> with_input_;
};

}  // namespace synchrodb::supervisor
