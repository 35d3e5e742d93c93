// The operator upgrades a cluster as docs/operating.md says: node by node, the leader last, each
// with SIGTERM, and the next only once /readyz answers 200.
#pragma once

#include <set>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/operators/operator_machine.h"

namespace synchrodb::sim {

class RollingRestart {
 public:
  // Both outlive this.
  RollingRestart(const Surroundings& world, Cluster& cluster, NodeId endpoint)
      : world_(world), cluster_(cluster), machine_(world, endpoint, "rolling restart") {}

  void start(TrueTime at);
  // No further node is stopped.
  void stop() { stopped_ = true; }

 private:
  Process* next();
  // False: the operator was stopped first.
  bool await_ready(const Process& process);
  void restart(Process& process);
  void judge_ready(const Process& process, const std::vector<Index>& committed,
                   TrueTime started) const;

  const Surroundings& world_;
  Cluster& cluster_;
  OperatorMachine machine_;
  std::set<NodeId> done_;
  bool stopped_ = false;
};

}  // namespace synchrodb::sim
