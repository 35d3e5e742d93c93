// Whether this node is ready, for /readyz, the metrics and `cluster status`; and what follows when
// it is not: a line in the log, and no subscriber is left waiting for what cannot come.
#pragma once

#include <string>

#include "engine/node/readiness.h"

namespace synchrodb {

struct ServerParts;

class Health {
 public:
  // `parts` outlives this.
  explicit Health(const ServerParts& parts);

  // A fiber's body; ends only by cancellation.
  void watch();
  void on_shutdown() { shutting_down_ = true; }

  // For people; empty: it is ready. A change is logged. Never parks.
  std::string why_not_ready();
  Duration lag() const { return readiness_.lag(); }

 private:
  bool is_member() const;  // the node must have recovered
  std::string find_obstacle() const;
  std::string why_leaderless() const;
  void report(const std::string& why_not, Instant now);
  void dismiss_listeners(Instant now);

  const ServerParts& parts_;
  Readiness readiness_;
  bool shutting_down_ = false;
  bool was_ready_ = false;
  bool was_member_ = false;
  Instant next_warning_;
  Instant next_dismissal_;
};

}  // namespace synchrodb
