// Takes backups under all faults, and restores them.
//
// One client increments some counters together, in a transaction. A backup must have them all
// equal, and at least at what was acknowledged when it began.
#pragma once

#include <cstdint>

#include "engine/keyspace/databases.h"
#include "sim/cluster/cluster.h"
#include "sim/operators/backup.h"

namespace synchrodb::sim {

class BackupDrill {
 public:
  // Nobody else uses it.
  static constexpr std::uint8_t kDatabase = kDatabases - 1;

  // `interval`: the mean time between two backups.
  BackupDrill(const Surroundings& world, Cluster& cluster, NodeId endpoint, Duration interval);

  void start();
  void stop() { stopped_ = true; }
  bool idle() const { return !counting_ && !backing_up_; }

 private:
  void keep_counting();
  void increment(Client& client);
  void back_up(NodeId node);
  void judge(const StateMachine& restored, std::int64_t least) const;

  const Surroundings& world_;
  Cluster& cluster_;
  OperatorMachine machine_;
  Duration interval_;
  std::int64_t acknowledged_ = 0;
  std::int64_t sent_ = 0;
  bool counting_ = false;
  bool backing_up_ = false;
  bool stopped_ = false;
};

}  // namespace synchrodb::sim
