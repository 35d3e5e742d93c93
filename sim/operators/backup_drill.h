// Takes backups under all faults, and restores them.
//
// One client increments some counters together, in a transaction. A backup must have them all
// equal, and at least at what was acknowledged when it began.
#pragma once

#include <cstdint>

#include "engine/keyspace/databases.h"
#include "sim/cluster/cluster.h"
#include "sim/operators/backup.h"
#include "sim/workload/context.h"

namespace synchrodb::sim {

class BackupDrill final : public Workload {
 public:
  // Nobody else uses it.
  static constexpr std::uint8_t kDatabase = kDatabases - 1;

  // `interval`: the mean time between two backups.
  BackupDrill(const Surroundings& world, Cluster& cluster, NodeId endpoint, Duration interval);

  void start() override;
  void stop() override { stopped_ = true; }
  std::optional<Violation> pending() const override;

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

std::unique_ptr<Workload> make_backup_drill(const WorkloadContext& context);

}  // namespace synchrodb::sim
