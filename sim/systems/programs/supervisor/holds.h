// Holds threads at single instructions for some virtual time, so that others run into their races.
//
// A hold is a breakpoint that strikes once, so nothing is counted or stepped. Random holds are
// drawn from the functions that have run since the first of them began. The scheduler does not hear
// of the breakpoints that find these, so a list of the holds that have struck gives the same run.
#pragma once

#include <array>
#include <map>
#include <set>

#include "sim/systems/programs/supervisor/loaded_code.h"
#include "sim/systems/programs/supervisor/machine.h"

namespace synchrodb::supervisor {

class Holds {
 public:
  enum class Outcome : std::uint8_t { kProgramsOwn, kGoesOn, kHeld };

  // `machine` outlives this.
  Holds(Machine& machine, std::uint64_t seed)
      : machine_(machine), loaded_(machine.processes), random_(seed) {}

  // Takes kHoldAt, kHoldAtRandom or kEndHolds.
  void receive(const Frame& frame);
  // At the beginning of each turn.
  void set_breakpoints();
  void on_fork(pid_t parent, pid_t child) { loaded_.on_fork(parent, child); }
  void on_exec(pid_t process) { loaded_.on_exec(process); }
  Outcome on_breakpoint(Thread& thread);
  // Before a thread runs.
  void release(Thread& thread);

 private:
  struct Fault {
    Nanoseconds duration = 0;
    std::string site;          // empty: at random
    Nanoseconds interval = 0;  // between two holds
    Nanoseconds next = 0;
    std::int64_t owed = 0;  // holds that were due and have not struck
  };
  struct Pending {
    std::uint64_t fault;
    std::optional<Site::Kind> drawn_as;
  };
  // What a held instruction has read, and has yet to write back changed.
  struct Update {
    Address address;
    std::string bytes;
    char first_code_byte;
  };

  void look_for_code();
  void note_function(std::optional<Place> within);
  void note_callers(const Thread& thread, std::size_t stack_words);
  void draw(std::uint64_t fault);
  void end(std::uint64_t fault);
  void put_back(Place place, const Pending& pending);
  void hold(Thread& thread, Place place, std::uint64_t fault);

  Machine& machine_;
  LoadedCode loaded_;
  Random random_;
  std::map<std::uint64_t, Fault> faults_;
  Nanoseconds next_look_ = 0;
  std::set<Place> functions_;  // that have run
  // Their sites. One that never runs stays pending, so it is drawn only once.
  std::array<std::vector<Place>, Site::kKinds> idle_;
  std::map<Place, Pending> pending_;
  std::map<pid_t, Update> updates_;
};

}  // namespace synchrodb::supervisor
