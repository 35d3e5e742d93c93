// What lasts of a debugging session from one replay to the next. It is kept as JSON in a file that
// bindings/python/synchrodb/runs/debugging.py begins.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

// The code that each breakpoint replaces. In a replay, other code may be at its address at first.
using Breakpoints = std::map<Address, std::uint64_t>;

// A moment in the life of a machine, exact to the instruction.
struct Position {
  static constexpr Address kStep = 0;

  std::uint64_t resume = 0;  // counts how often the scheduler has let a thread run
  // The way of that thread since: it runs to the next time at an address, or makes one step.
  std::vector<Address> route;
};

struct Session {
  enum class Goal : std::uint8_t {
    kMoment,           // `time`, and `thread` unless that is 0
    kLastBreakpoint,   // to find the last one before `position`
    kLastInstruction,  // the same for an instruction
    kPosition,
    kNone,  // gdb has got control, or has left
  };

  static Session read(int file);
  void write(int file) const;

  std::uint32_t machine = 0;
  Nanoseconds time = 0;  // of the run
  pid_t thread = 0;
  Goal goal = Goal::kMoment;
  bool rewinds = false;  // the run is to be replayed for that goal

  std::uint64_t life = 0;
  std::string program;  // all processes that run it are debugged
  Breakpoints breakpoints;
  Position position;
};

}  // namespace synchrodb::supervisor
