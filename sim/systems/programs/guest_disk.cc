#include "sim/systems/programs/guest_disk.h"

#include <utility>

#include "sim/machine/nemesis/nemesis.h"

namespace synchrodb::sim {

GuestDisk::GuestDisk(const MachineContext& world, NodeId endpoint, const Plan& plan,
                     std::function<void()> wake)
    : kernel_(world.kernel),
      owner_(world.kernel.add_owner("disk")),
      noise_(world.streams.stream("server", endpoint.value)),
      device_(world.kernel, world.streams, endpoint.value, world.counters,
              Nemesis::nature_of_disks(plan)),
      disk_(world.kernel, device_, plan),
      wake_(std::move(wake)) {
  device_.detach();
}

GuestDisk::~GuestDisk() {
  device_.detach();
  kernel_.kill_owner(owner_);
}

Frames GuestDisk::boot(const std::vector<Launch::File>& files) {
  device_.boot();
  return disk_.mount(files);
}

SupervisorProcess::Turn GuestDisk::run(SupervisorProcess& supervisor, Instant now, WallTime wall,
                                       Frames inputs) {
  for (Frame& answer : std::exchange(answers_, {})) inputs.push_back(std::move(answer));
  SupervisorProcess::Turn turn = supervisor.run(now, wall, Duration{now.ns}, std::move(inputs));
  for (Frame& frame : std::exchange(turn.frames, {})) {
    if (frame.asks_disk()) {
      ask(std::move(frame));
    } else if (frame.reports_disk_change()) {
      disk_.record(frame);
    } else {
      turn.frames.push_back(std::move(frame));
    }
  }
  if (disk_.flooded())
    turn.frames.push_back({Frame::Kind::kGaveUp, 0, 0, "a program floods its disk"});
  if (disk_.write_back_is_due()) write_back(supervisor);
  return turn;
}

void GuestDisk::ask(Frame request) {
  kernel_.spawn(owner_, "disk", [this, asked = std::move(request)] {
    Frame done = disk_.perform(asked);
    answers_.push_back(std::move(done));
    wake_();
  });
}

// A supervisor that has given up says so again in its next turn.
void GuestDisk::record_files(SupervisorProcess& supervisor) {
  for (const Frame& frame : supervisor.report_files()) {
    if (frame.reports_disk_change()) disk_.record(frame);
  }
}

void GuestDisk::write_back(SupervisorProcess& supervisor) {
  record_files(supervisor);
  disk_.write_back();
}

std::string GuestDisk::stop(SupervisorProcess& supervisor, bool loses_power) {
  record_files(supervisor);
  std::string losses;
  if (loses_power) {
    disk_.remember_files();
    device_.crash(ProgramDisk::draw_crash_mode(noise_));
    losses = disk_.describe_losses();
  } else {
    device_.detach();
  }
  kernel_.kill_owner(owner_);
  answers_.clear();
  return losses;
}

}  // namespace synchrodb::sim
