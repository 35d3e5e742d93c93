// Runs a machine for the simulator's turns: one thread at a time, chosen by the seed at its stops.
#pragma once

#include "sim/systems/programs/supervisor/debugger.h"
#include "sim/systems/programs/supervisor/holds.h"
#include "sim/systems/programs/supervisor/machine.h"
#include "sim/systems/programs/supervisor/streams.h"

namespace synchrodb::supervisor {

class Scheduler {
 public:
  // `machine` outlives the scheduler. The commands start with the first kRun.
  Scheduler(Machine& machine, Description description);

  // Takes a turn of the simulator, and leaves the answer in the machine's outbox. Throws GaveUp.
  void take_turn(const Frames& frames);
  // After the last turn.
  void end();

 private:
  void receive(const Frame& frame);
  void start_commands();
  // Until all threads wait or the slice is over. Gives the time at which to go on.
  Nanoseconds run_slice();
  // Wakes the threads whose descriptors are ready, and notices what programs have closed.
  void poll_descriptors();
  // Null: all wait, and `next` is lowered to the first of their deadlines.
  Thread* choose_thread(Nanoseconds& next);
  void run(Thread& thread);
  Stop resume(Thread& thread);
  Stop run_to_stop(Thread& thread);
  // False: the thread is gone, or must not go on at once.
  bool finish_call(Thread& thread);
  bool on_stop(Thread& thread, Stop stop);
  void count_stop();
  void on_signal(Thread& thread, int signal);
  void on_spin(Thread& thread);

  Machine& machine_;
  Description description_;
  StandardStreams streams_;
  Random choices_;
  Holds holds_;
  std::optional<Debugger> debugger_;
  bool started_ = false;
  // Covers which thread has stopped where and when, in the whole run.
  std::uint64_t digest_ = 0;
  std::int64_t stops_since_idle_ = 0;
  std::vector<pollfd> polled_;
  std::vector<Thread*> candidates_;
};

}  // namespace synchrodb::supervisor
