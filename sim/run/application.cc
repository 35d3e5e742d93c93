// A run of an application: its script says when faults begin and end, and when the run is over.
#include <utility>

#include "sim/run/application_host.h"
#include "sim/run/script_runner.h"

namespace synchrodb::sim {
namespace {

class Application final : public ScriptRunner {
 public:
  Application(World& world, ClusterSystem& system, const Plan& plan, const RunOptions& options)
      : ScriptRunner(world, system, plan, options),
        time_(plan.time),
        host_(world, system, [this] { wake(); }) {
    host(host_, [&world] { world.finish(); });
  }

  bool controls_phases() const override { return true; }
  // An application has the plan's time for each of its phases, and for the waits between them.
  Duration extra_time() const override { return time_ * 4; }
  void tear_down() override { host_.tear_down(); }

 private:
  Duration time_;
  ApplicationHost host_;
};

}  // namespace

std::unique_ptr<Workload> make_script_workload(World& world, ClusterSystem& system,
                                               const Plan& plan, const RunOptions& options) {
  if (!options.script->is_application())
    return std::make_unique<ScriptRunner>(world, system, plan, options);
  return std::make_unique<Application>(world, system, plan, options);
}

}  // namespace synchrodb::sim
