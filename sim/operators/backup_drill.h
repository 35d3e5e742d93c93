// Takes backups of a cluster of several groups under all faults, and restores them.
//
// One client increments some counters together, in a transaction over groups. A backup must have
// them all equal, and at least at what was acknowledged when it began.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "engine/keyspace/databases.h"
#include "engine/router/client.h"
#include "sim/cluster/process.h"

namespace synchrodb::sim {

class BackupDrill {
 public:
  // Nobody else uses it.
  static constexpr std::uint8_t kDatabase = kDatabases - 1;

  // `wrong` is told of a backup that cannot be right.
  explicit BackupDrill(std::function<void(std::string)> wrong) : wrong_(std::move(wrong)) {}

  // Parks.
  void increment(Client& client);
  // In a fiber of that process, unless it is down or a backup is under way.
  void begin_backup(Process& process);

 private:
  void back_up(Node& node);
  void judge(const StateMachine& restored, std::int64_t least) const;

  std::function<void(std::string)> wrong_;
  std::int64_t acknowledged_ = 0;
  std::int64_t sent_ = 0;
  std::weak_ptr<const bool> under_way_;  // expires with the fiber, also by a crash
};

}  // namespace synchrodb::sim
