// Since when each machine has been well, and has reached each other one: what those go by who judge
// whether a cluster serves and gets on while faults last.
#pragma once

#include <cstdint>
#include <vector>

#include "consensus/configuration.h"
#include "sim/cluster/cluster.h"
#include "sim/nemesis/nemesis.h"
#include "sim/network/network.h"

namespace synchrodb::sim {

class Conditions {
 public:
  // All must outlive this.
  Conditions(Cluster& cluster, Network& network, const Nemesis& nemesis);

  // To be called whenever a fault begins or ends, and now and then.
  void look(TrueTime now);

  // Since when it has run without a pause, on a sound disk, at its usual speed, with a whole log
  // and with this configuration.
  TrueTime well_since(std::uint32_t machine) const { return machines_[machine].well_since; }
  const Configuration& configuration(std::uint32_t machine) const {
    return machines_[machine].configuration;
  }
  // Since when no partition has been between two machines, in either direction.
  TrueTime linked_since(std::uint32_t one, std::uint32_t other) const {
    return machines_[one].linked_since[other];
  }
  // Since when every member has been well and has reached every other: no fault excuses anything.
  // kEndOfTime while a member is down.
  TrueTime calm_since() const;

 private:
  struct Machine {
    std::uint64_t life = 0;
    TrueTime well_since;
    Configuration configuration;
    std::vector<TrueTime> linked_since;  // by machine
  };

  void look_at_machines(TrueTime now);
  void look_at_links(TrueTime now);

  Cluster& cluster_;
  Network& network_;
  const Nemesis& nemesis_;
  std::vector<Machine> machines_;
};

}  // namespace synchrodb::sim
