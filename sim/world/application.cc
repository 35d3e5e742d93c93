// A run of an application: its script says when faults begin and end, and when the run is over.
#include <utility>

#include "sim/world/world.h"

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

}  // namespace

void World::host_application(std::vector<NodeId> endpoints) {
  ApplicationHost::Controls controls;
  controls.end_faults = [this] {
    if (!nemesis_->healed()) start_healing();
  };
  controls.begin_faults = [this, end_faults = controls.end_faults] {
    kernel_.after(plan_.faulty_time, end_faults);
    nemesis_->start();
  };
  controls.ready_nodes = [this] { return nodes_with_leader(WorldView(kernel_, *cluster_)); };
  controls.wake = [this] { script_->wake(); };
  application_ =
      std::make_unique<ApplicationHost>(sockets_, std::move(endpoints), std::move(controls));
  nemesis_->on_fault = [this](std::uint64_t serial, FaultAction action, bool begins) {
    application_->note({serial, std::move(action), begins});
  };
  script_->host(*application_, [this] { finish(); });
}

}  // namespace synchrodb::sim
