#include "sim/cluster/upgraded.h"

#include "engine/requests/feature_level.h"

namespace synchrodb::sim {

bool is_upgraded(const Cluster& cluster) {
  bool led = false;
  for (std::uint32_t i = 0; i < cluster.size(); ++i) {
    if (!cluster[i].leads(kMetaGroup)) continue;
    if (cluster[i].replica(kMetaGroup)->state_machine().feature_level() < kFeatureLevel)
      return false;
    led = true;
  }
  return led;
}

}  // namespace synchrodb::sim
