// Gives the cluster the users of a deployment, and compares them.
#pragma once

#include <cstdint>

#include "cmd/cli/transfer/cluster.h"
#include "cmd/cli/transfer/import/user_rights.h"
#include "cmd/cli/transfer/sources/deployment.h"

namespace synchrodb::cli::transfer {

struct UserTally {
  std::uint64_t verified = 0;
  std::uint64_t refused = 0;
};

// Throws if the server refuses ACL LIST.
Users read_users(Peer& server);

// Resets each user of the source in the cluster, and names those that do not end with the same
// rights. With `mirror`, deletes the cluster's other users. `cluster` may have lost its rights
// afterwards.
UserTally copy_users(Deployment& source, Cluster& cluster, Progress& progress, bool mirror);

}  // namespace synchrodb::cli::transfer
