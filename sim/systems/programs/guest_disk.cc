#include "sim/systems/programs/guest_disk.h"

#include <utility>

namespace synchrodb::sim {

GuestDisk::GuestDisk(const MachineContext& world, NodeId endpoint, const DiskOptions& options,
                     std::function<void()> wake)
    : kernel_(world.kernel),
      owner_(world.kernel.add_owner("disk")),
      noise_(world.streams.stream("server", endpoint.value)),
      device_(world.kernel, world.streams, endpoint.value, world.counters, options),
      wake_(std::move(wake)) {
  device_.detach();
}

GuestDisk::~GuestDisk() {
  device_.detach();
  kernel_.kill_owner(owner_);
}

Frames GuestDisk::boot(const std::vector<Launch::File>& files) {
  device_.boot();
  return disk_.mount(files, kernel_.now());
}

SupervisorProcess::Turn GuestDisk::run(SupervisorProcess& supervisor, Instant now, WallTime wall,
                                       Frames inputs) {
  for (Frame& answer : std::exchange(answers_, {})) inputs.push_back(std::move(answer));
  SupervisorProcess::Turn turn = supervisor.run(now, wall, Duration{now.ns}, std::move(inputs));
  for (Frame& frame : std::exchange(turn.frames, {})) {
    if (frame.kind >= Frame::Kind::kWrite) {
      ask(std::move(frame));
    } else if (frame.kind >= Frame::Kind::kCreate) {
      disk_.record(frame);
    } else {
      turn.frames.push_back(std::move(frame));
    }
  }
  if (disk_.flooded())
    turn.frames.push_back({Frame::Kind::kGaveUp, 0, 0, "a program floods its disk"});
  if (disk_.write_back_is_due(kernel_.now())) write_back(supervisor);
  return turn;
}

void GuestDisk::ask(Frame request) {
  kernel_.spawn(owner_, "disk", [this, asked = std::move(request)] {
    const int error = disk_.perform(asked);
    answers_.push_back({Frame::Kind::kDiskDone, 0, error, "", asked.token});
    wake_();
  });
}

// A supervisor that has given up says so again in its next turn.
void GuestDisk::record_files(SupervisorProcess& supervisor) {
  for (const Frame& frame : supervisor.report_files()) {
    if (frame.kind >= Frame::Kind::kCreate) disk_.record(frame);
  }
}

void GuestDisk::write_back(SupervisorProcess& supervisor) {
  record_files(supervisor);
  disk_.write_back();
}

// Programs rely on a journaling file system, so a loss of power leaves no holes.
std::string GuestDisk::stop(SupervisorProcess& supervisor, bool loses_power) {
  record_files(supervisor);
  std::string losses;
  if (loses_power) {
    disk_.remember_files();
    device_.crash(noise_.chance(1, 2) ? CrashMode::kLoseAll : CrashMode::kKeepPrefix);
    losses = disk_.describe_losses();
  } else {
    device_.detach();
  }
  kernel_.kill_owner(owner_);
  answers_.clear();
  return losses;
}

}  // namespace synchrodb::sim
