#include "sim/liveness/conditions.h"

#include <algorithm>
#include <utility>

namespace synchrodb::sim {

Conditions::Conditions(Cluster& cluster, Network& network, const Nemesis& nemesis)
    : cluster_(cluster), network_(network), nemesis_(nemesis), machines_(cluster.size()) {
  for (Machine& machine : machines_) machine.linked_since.resize(cluster.size());
}

void Conditions::look(TrueTime now) {
  look_at_machines(now);
  look_at_links(now);
}

TrueTime Conditions::calm_since() const {
  std::vector<std::uint32_t> members;
  TrueTime since;
  for (const NodeId id : cluster_.configuration(kMetaGroup).members()) {
    const Process* process = cluster_.find(id);
    if (process == nullptr || process->protocol(kMetaGroup) == nullptr) return kEndOfTime;
    since = std::max(since, well_since(process->index()));
    for (const std::uint32_t other : members)
      since = std::max(since, linked_since(process->index(), other));
    members.push_back(process->index());
  }
  return since;
}

void Conditions::look_at_machines(TrueTime now) {
  for (std::uint32_t i = 0; i < machines_.size(); ++i) {
    Machine& machine = machines_[i];
    const Process& process = std::as_const(cluster_)[i];
    const Protocol* protocol = process.protocol(kMetaGroup);
    const bool well = protocol != nullptr && !process.paused() && !nemesis_.disturbs(i) &&
                      !cluster_[i].disk().stalled() && !process.recovering();
    if (!well || process.life() != machine.life ||
        protocol->configuration() != machine.configuration) {
      machine.well_since = now;
      machine.life = process.life();
      if (protocol != nullptr) machine.configuration = protocol->configuration();
    }
  }
}

void Conditions::look_at_links(TrueTime now) {
  for (std::uint32_t i = 0; i < machines_.size(); ++i) {
    for (std::uint32_t j = 0; j < i; ++j) {
      const NodeId one = cluster_[i].id();
      const NodeId other = cluster_[j].id();
      if (network_.cut(one, other) || network_.cut(other, one)) {
        machines_[i].linked_since[j] = machines_[j].linked_since[i] = now;
      }
    }
  }
}

}  // namespace synchrodb::sim
