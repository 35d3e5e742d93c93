// Runs one thread at a time to its next stop, with ptrace. A watchdog in real time ends what would
// never stop; when it fires does not change a run that goes on.
#pragma once

#include <sys/syscall.h>
#include <sys/types.h>

#include <map>
#include <optional>

#include "sim/systems/programs/supervisor/threads/call_log.h"
#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

struct Stop {
  enum class Kind : std::uint8_t {
    kCall,        // at the entry of a system call that the filter does not pass
    kClone,       // `value` is the new thread or process
    kVfork,       // the same, and the parent must wait for it
    kExec,        // before the new program's first instruction
    kSignal,      // `value` is about to be delivered
    kBreakpoint,  // the same for the SIGTRAP of an int3, which may be the supervisor's
    kStep,        // after the one instruction that step() has asked for
    kSpin,        // in a loop that only another thread can end
    kHeld,        // at the instruction of a hold; only the scheduler makes this of a kBreakpoint
    kDeath,       // `value` is the status of waitpid()
  };
  Kind kind;
  int value = 0;
};

// What the filter says of a call that stops only for the trace.
inline constexpr int kStopsForTrace = 1;

// The simulator has closed the channel.
struct Abandoned {};

class Tracer {
 public:
  // Starts the watchdog. `cpu_limit`: for how long a thread may compute between two stops. `log`
  // outlives the tracer.
  Tracer(Nanoseconds cpu_limit, CallLog& log);

  // Traces a child of the supervisor, and all that it starts.
  void seize(pid_t child);
  // Waits for the first stop of a thread that a kClone or kVfork has announced.
  void adopt(pid_t thread);

  // Lets the thread run. Unless it has died, its `registers` are those of the stop.
  Stop resume(Thread& thread);
  // The same for one instruction at most.
  Stop step(Thread& thread);
  // The same for a thread that runs already.
  Stop await_stop(Thread& thread, bool steps = false);
  // Waits until a thread that is dying is gone, and gives its status.
  int await_death(pid_t thread);
  // The same for a whole process, whose threads keep their statuses for await_death().
  void await_end(pid_t process);
  // Removes the processes that have ended, and whose parents have ended without waiting for them.
  void reap_orphans();
  static bool is_dying(const Thread& thread);

  // At the entry of a call: runs this call instead, to its exit, and gives the result.
  long finish_call(Thread& thread, long number, const Arguments& arguments);
  // After that: the same with a further call, before which no signal is delivered.
  long call_again(Thread& thread, long number, const Arguments& arguments);
  // Outside of any call: the same, and leaves the thread as it was.
  long inject_call(Thread& thread, long number, const Arguments& arguments);

  static void set_registers(const Thread& thread, const user_regs_struct& registers);
  static std::uint64_t signal_mask(const Thread& thread);
  static void set_signal_mask(const Thread& thread, std::uint64_t mask);

 private:
  // What the watchdog has seen since the thread was resumed.
  struct Watch {
    unsigned ticks = 0;
    unsigned ticks_asleep = 0;
    Nanoseconds cpu_at_first_tick = 0;
    Nanoseconds cpu_at_spin_check = 0;
    bool may_spin = false;
    bool interrupted = false;  // and the thread has not stopped for that yet
  };

  // Gives the thread's next status, and keeps those of others.
  int wait_for(pid_t thread, Watch& watch);
  // Keeps the next status of any thread, or else lets the watchdog look at `thread`.
  void wait_for_any(pid_t thread, Watch& watch);
  void keep_status(pid_t thread, int status);
  void on_tick(pid_t thread, Watch& watch);
  void check_memory() const;
  void let_run(const Thread& thread, int signal, bool steps);
  // At the entry of a call. False: the scheduler must decide on it.
  bool pass_call(const Thread& thread, const user_regs_struct& registers, Watch& watch);
  Stop describe_stop(Thread& thread, int status);
  void run_to_call_exit(const Thread& thread);
  // `registers` point at a syscall instruction.
  long call_at(const Thread& thread, const user_regs_struct& registers);
  // `used`: the CPU time for which it has run.
  bool spins(const Thread& thread, Nanoseconds used);

  Nanoseconds cpu_limit_;
  CallLog& log_;
  unsigned ticks_ = 0;
  std::size_t spin_steps_;  // so many have sufficed to find each spin so far
  // Every traced thread, with a status that nobody has asked for yet.
  std::map<pid_t, std::optional<int>> traced_;
};

}  // namespace synchrodb::supervisor
