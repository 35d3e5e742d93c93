// An expiry is a point in time, so a key lives as long in the cluster as in the source only if
// their clocks agree.
#pragma once

#include "cmd/cli/transfer/cluster.h"
#include "cmd/cli/transfer/sources/deployment.h"

namespace synchrodb::cli::transfer {

// Throws if a master has keys that expire, and a clock more than a second from the cluster's.
void require_same_time(Deployment& source, Cluster& cluster, Progress& progress);

// A file has no clock, so this machine's stands in. Throws if the cluster would drop keys as
// expired that are alive by that clock.
void require_no_early_expiry(Snapshot& snapshot, Cluster& cluster, Progress& progress);

}  // namespace synchrodb::cli::transfer
