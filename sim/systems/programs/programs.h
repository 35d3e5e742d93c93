// What the caller of a run and its unmodified programs tell each other.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "sim/core/kernel/true_time.h"
#include "sim/systems/programs/supervisor_process.h"

namespace synchrodb::sim {

class ProgramDisk;

struct ProgramEvent {
  TrueTime time;
  std::uint32_t machine = 0;
  // started
  // output                a line of standard output or error
  // stopping              after SIGTERM
  // stopped               by a fault, or by the end of the run
  // power-lost            after that: the files and bytes that it has taken, if any
  // exited                unasked; the machine starts again a second later
  // exited-on-disk-fault  the same, on a disk that a fault has made fail
  // refused               what a program cannot have here, as the data of kRefusedCall
  // held                  a thread, as kHeld says: the fault, a space and the site
  // gave-up               why the machine does nothing more; never the program's defect
  const char* kind = "";
  std::string text;
};

class Programs {
 public:
  using Launcher = std::function<Launch(std::uint32_t machine)>;

  // `launcher` is called on the event loop, before each start of a machine.
  explicit Programs(Launcher launcher) : launch(std::move(launcher)) {}

  std::vector<ProgramEvent> take_events() { return std::exchange(events, {}); }

  Launcher launch;
  // So many machines stand by besides the plan's nodes, until the caller starts them.
  std::uint32_t spares = 0;
  // Called for each event but output and holds.
  std::function<void()> on_event;
  std::vector<ProgramEvent> events;
  // By machine: frames that go with its next turn, and cause none.
  std::map<std::uint32_t, Frames> holds;
  // Of each machine that has been started, for as long as the run lasts.
  std::map<std::uint32_t, ProgramDisk*> disks;
  std::uint64_t output_bytes = 0;
  // The size and the time of each, by path.
  std::map<std::string, std::string> installed_files;
};

}  // namespace synchrodb::sim
