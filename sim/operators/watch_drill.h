// Watches the counters of a SessionDrill, at another node each time. It must see every value of a
// counter once and in order, with the version that the write was told, or learn that it has fallen
// behind.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "engine/connection/watch_cursor.h"
#include "sim/cluster/process.h"
#include "sim/operators/session_drill.h"

namespace synchrodb::sim {

class WatchDrill {
 public:
  // `writes` outlives the drill. `wrong` is told of a change that cannot be right.
  WatchDrill(const SessionDrill& writes, std::function<void(std::string)> wrong)
      : writes_(writes), wrong_(std::move(wrong)) {}

  bool has_begun() const { return !position_.empty(); }
  // From now on, unless the cluster does not answer. Parks.
  void begin(Client& client);
  // Takes what the process has to tell, if it runs.
  void go_on_at(Process& process);

 private:
  void judge(const RememberedChange& change);

  const SessionDrill& writes_;
  std::function<void(std::string)> wrong_;
  LogPosition position_;
  std::map<std::string, std::int64_t> seen_;  // since it has begun
};

}  // namespace synchrodb::sim
