// A run of an application: its script says when faults begin and end, and when the run is over.
#include <utility>

#include "sim/script/application_host.h"
#include "sim/script/script_runner.h"

namespace synchrodb::sim {
namespace {

std::vector<NodeId> nodes_with_leader(const WorldView& view) {
  std::vector<NodeId> ready;
  const std::uint64_t groups = view.groups();
  for (const NodeView& node : view.nodes(kMetaGroup)) {
    bool led = node.serving && node.configuration.contains(node.id);
    for (GroupId group = kMetaGroup; led && group.value <= groups; group = group.next()) {
      led = view.node(node.index, group).leader != NodeId{};
    }
    if (led) ready.push_back(node.id);
  }
  return ready;
}

class Application final : public ScriptRunner {
 public:
  explicit Application(const WorkloadContext& context)
      : ScriptRunner(context.world, context.store, context.plan, context.options),
        time_(context.plan.time),
        host_(*context.store.surroundings().sockets, context.store.client_endpoints(),
              controls(context.world, context.store.cluster())) {
    context.store.nemesis().on_fault = [this](std::uint64_t serial, FaultAction action,
                                              bool begins) {
      host_.note({serial, std::move(action), begins});
    };
    host(host_, [&world = context.world] { world.finish(); });
  }

  bool controls_phases() const override { return true; }
  // An application has the plan's time for each of its phases, and for the waits between them.
  Duration extra_time() const override { return time_ * 4; }
  void tear_down() override { host_.close_all(); }

 private:
  ApplicationHost::Controls controls(World& world, const Cluster& cluster) {
    return {.begin_faults = [&world] { world.begin_faults(); },
            .end_faults = [&world] { world.end_faults(); },
            .ready_nodes = [&] { return nodes_with_leader(WorldView(world.kernel(), cluster)); },
            .wake = [this] { wake(); }};
  }

  Duration time_;
  ApplicationHost host_;
};

}  // namespace

std::unique_ptr<Workload> make_application(const WorkloadContext& context) {
  if (!context.options.application) return nullptr;
  return std::make_unique<Application>(context);
}

}  // namespace synchrodb::sim
