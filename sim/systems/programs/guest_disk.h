// The simulated disk of a machine whose supervisor the caller of a run steps by itself: one of
// Plan::machines that has a data folder.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "sim/machine/machine.h"
#include "sim/systems/programs/program_disk.h"

namespace synchrodb::sim {

// Event loop only.
class GuestDisk {
 public:
  // `world` and `plan` outlive this. `wake` is called when has_answers() becomes true.
  GuestDisk(const MachineContext& world, NodeId endpoint, const Plan& plan,
            std::function<void()> wake);
  ~GuestDisk();
  GuestDisk(const GuestDisk&) = delete;
  GuestDisk& operator=(const GuestDisk&) = delete;

  // Adds the files, and gives the frames that restore the whole disk for a new supervisor.
  Frames boot(const std::vector<Launch::File>& files);
  // Gives the supervisor a turn with the answers of the disk, and carries out what it asks of the
  // disk. Returns the turn without those frames.
  SupervisorProcess::Turn run(SupervisorProcess& supervisor, Instant now, WallTime wall,
                              Frames inputs);
  bool has_answers() const { return !answers_.empty(); }
  void write_back(SupervisorProcess& supervisor);
  // Returns what a loss of power has taken, in words.
  std::string stop(SupervisorProcess& supervisor, bool loses_power);

 private:
  void record_files(SupervisorProcess& supervisor);
  void ask(Frame request);

  Kernel& kernel_;
  Owner owner_;
  Stream noise_;
  SimDisk device_;
  ProgramDisk disk_;
  std::function<void()> wake_;
  Frames answers_;
};

}  // namespace synchrodb::sim
