// The nemesis' process family: crashes, restarts, pauses, slowness, lost machines.
#include "sim/core/plan/options.h"
#include "sim/core/support/marks.h"
#include "sim/machine/nemesis/nemesis.h"

namespace synchrodb::sim {
namespace {

// How often, and for how long, a crash waits for a write to be pending.
constexpr Duration kLookAgain = microseconds(200);
constexpr int kLooks = 200;

}  // namespace

void Nemesis::begin_process(Active& active) {
  const auto down = [&] { return milliseconds(parameter(active, "down-ms")); };
  for (const std::uint32_t victim : active.victims) {
    Machine& machine = machines_[victim];
    switch (active.kind) {
      case FaultKind::kCrash:
        world_.counters.offer(active.kind);
        if (parameter(active, "power-loss") == 0) {
          crash_and_restart(machine, false, down(), active.kind);
        } else if (const Duration later = microseconds(parameter(active, "later-us"));
                   later.ns > 0) {
          world_.kernel.after(later, [this, victim, down = down()] {
            if (!healed_) crash_and_restart(machines_[victim], true, down, FaultKind::kCrash);
          });
        } else if (random_.uniform(100) <
                   static_cast<std::uint64_t>(parameter(active, "while-writing-percent"))) {
          crash_while_writing(active.serial, victim, kLooks);
        } else {
          crash_and_restart(machine, true, down(), active.kind);
        }
        break;
      case FaultKind::kRestart:
        world_.counters.offer(active.kind);
        restart_in_good_order(machine, down());
        break;
      case FaultKind::kPauseClockRunning:
      case FaultKind::kPauseClockStopped:
        world_.counters.offer(active.kind);
        if (!machine.running() || machine.paused()) break;
        world_.counters.apply_and_strike(active.kind);
        machine.pause(active.kind == FaultKind::kPauseClockStopped);
        break;
      case FaultKind::kSlowNode:
        world_.counters.offer(active.kind);
        if (machine.running()) world_.counters.apply_and_strike(active.kind);
        world_.kernel.set_lag(machine.owner(), microseconds(parameter(active, "extra-us")));
        break;
      case FaultKind::kWipedUnderOldName:
        world_.counters.offer_and_apply(active.kind);
        if (machine.software().has_stored_data()) world_.counters.strike(active.kind);
        machine.wipe(machine.id());
        machine.restart(down());
        break;
      case FaultKind::kDiskRollback:
        world_.counters.offer(active.kind);
        active.copies.emplace(victim, machine.disk().image_after_crash(random_));
        break;
      default:
        break;
    }
  }
}

void Nemesis::end_process(Active& active) {
  for (const std::uint32_t victim : active.victims) {
    Machine& machine = machines_[victim];
    if (active.kind == FaultKind::kPauseClockRunning ||
        active.kind == FaultKind::kPauseClockStopped) {
      machine.resume();
    } else if (active.kind == FaultKind::kSlowNode && latest(active.kind, victim) == nullptr) {
      world_.kernel.set_lag(machine.owner(), Duration{});
    } else if (active.kind == FaultKind::kDiskRollback && !healed_) {
      roll_back(machine, active.copies.at(victim), milliseconds(parameter(active, "down-ms")));
    }
  }
}

void Nemesis::roll_back(Machine& machine, DiskImage& copy, Duration down) {
  if (!machine.running()) return;
  world_.counters.apply_and_strike(FaultKind::kDiskRollback);
  damaged_ = true;
  machine.roll_back(copy);
  machine.restart(down);
}

void Nemesis::restart_in_good_order(Machine& machine, Duration down) {
  if (!machine.running()) return;
  world_.counters.apply_and_strike(FaultKind::kRestart);
  machine.shut_down([this, &machine, down] { machine.restart(down); });
}

void Nemesis::crash_and_restart(Machine& machine, bool power, Duration down, FaultKind kind) {
  if (!machine.running()) return;
  world_.counters.apply_and_strike(kind);
  SOMETIMES(machine.software().leads(kFirstGroup), "the leader was killed");
  SOMETIMES(machine.paused(), "a paused process was killed");
  if (power && !plan_.beyond_budget) machine.disk().heal_younger_than(kTellable);
  if (option_value(plan_, "crash-resets-connections") != 0)
    world_.sockets.kill(machine.id(), false);
  machine.crash(power);
  machine.restart(down);
}

// Crashes are likelier to tell something while a write is pending.
void Nemesis::crash_while_writing(std::uint64_t serial, std::uint32_t victim, int tries) {
  if (healed_) return;
  Machine& machine = machines_[victim];
  if (!machine.running()) return;
  if (tries > 0 && machine.disk().unsynced() == 0) {
    world_.kernel.after(kLookAgain, [this, serial, victim, tries] {
      crash_while_writing(serial, victim, tries - 1);
    });
    return;
  }
  SOMETIMES(machine.disk().unsynced() > 0, "a process was killed while a write was pending");
  const Active* active = find(serial);
  const Duration down =
      active == nullptr ? seconds(1) : milliseconds(parameter(*active, "down-ms"));
  crash_and_restart(machine, true, down, FaultKind::kCrash);
}

}  // namespace synchrodb::sim
