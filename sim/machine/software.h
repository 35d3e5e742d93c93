// What a machine runs, through all its restarts. Each system under test brings its own kind.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/core/plan/fault_table.h"
#include "sim/core/trace/observation.h"
#include "sim/machine/disk/sim_disk.h"
#include "sim/machine/view.h"

namespace synchrodb::sim {

// Only its Machine starts and stops it. Its destructor crashes a machine that still runs.
class Software {
 public:
  virtual ~Software() = default;

  // A new process begins. The disk and the port are ready.
  virtual void start() = 0;
  // SIGTERM. The software calls Machine::end_soon() or crash() when it is done.
  virtual void terminate() = 0;
  // The process is about to die, and can still use its disk and sockets.
  virtual void before_crash() {}
  // What a loss of power does to unsynced writes unless a fault decides; nothing: any mode.
  virtual std::optional<CrashMode> draw_crash_mode() { return std::nullopt; }
  // The process has died, and its fibers have unwound.
  virtual void stop() = 0;

  // Makes all that the running process has written durable, as sync(1) does.
  virtual void write_back() {}

  // ---- What faults aim at, and what onlookers see.
  virtual bool leads(GroupId /*group*/) const { return false; }
  // For software of which only its clients can tell whether it leads.
  virtual void assume_leads(bool /*leads*/) {}
  // Whether the loss of its disk would take anything from it.
  virtual bool has_stored_data() const { return false; }
  // Adds what the running process knows to the machine's own part of the view.
  virtual void describe(NodeView& view, GroupId group) const = 0;
  virtual Variables variables(GroupId /*group*/) const { return {}; }
  virtual std::uint64_t groups() const { return 1; }
  virtual std::optional<std::string> get(const std::string& /*key*/) const { return std::nullopt; }
  virtual std::vector<std::string> keys() const { return {}; }

  // ---- What happens to its machine.
  virtual void on_event(const char* /*event*/) {}
  virtual void on_disk_fault(FaultKind /*kind*/) {}
  virtual void on_wiped() {}
  virtual void on_rolled_back() {}
  // A pause has ended, during which the monotonic clock stood still for so long.
  virtual void on_woken(Duration /*slept*/) {}
};

}  // namespace synchrodb::sim
