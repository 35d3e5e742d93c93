// The operator of a cluster with the option `copies`: limits them, drains nodes and takes that
// back, so that replicas move there and back, and merges and splits the groups.
#pragma once

#include <functional>

#include "engine/server/admin/administrator.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/operator_machine.h"

namespace synchrodb::sim {

// Each of its commands parks, in a fiber of `machine`, and may fail.
class PlacementOperator {
 public:
  // References outlive this.
  PlacementOperator(OperatorMachine& machine, Cluster& cluster, const Plan& plan)
      : machine_(machine), cluster_(cluster), plan_(plan) {}

  void limit_copies();
  void drain_or_undo();
  void reshape();

 private:
  bool place(const PlacementWish& wish);
  bool ask(const std::function<bool(Administrator&)>& command);

  OperatorMachine& machine_;
  Cluster& cluster_;
  const Plan& plan_;
};

}  // namespace synchrodb::sim
