// Clients that run beside any workload, on keys and connections of their own, and check what the
// manual promises to Redis clients. The options drill-...-ms turn them on.
#pragma once

#include <memory>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/nemesis/nemesis.h"
#include "sim/plan/plan.h"

namespace synchrodb::sim {

class Drill;
class DrillSite;

class Drills {
 public:
  // All must outlive this.
  Drills(const Surroundings& world, Cluster& cluster, const Nemesis& nemesis, const Plan& plan,
         NodeId endpoint);
  ~Drills();

  void start();
  // To be called whenever a fault begins or ends.
  void look();
  // No command more; those under way are finished.
  void stop();
  bool idle() const { return running_ == 0; }

 private:
  struct Scheduled {
    std::unique_ptr<Drill> drill;
    Duration pause;  // mean, between two rounds
  };

  std::unique_ptr<DrillSite> site_;  // null if the plan has no drill
  std::vector<Scheduled> drills_;
  int running_ = 0;
};

}  // namespace synchrodb::sim
