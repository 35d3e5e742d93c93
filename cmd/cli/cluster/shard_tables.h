// Groups, slots and replicas, for people and as JSON. Both print, and return the exit code.
#pragma once

#include "cmd/cli/cluster/operator.h"

namespace synchrodb::cli {

int print_shards(const Operator& op, const net::administration::Shards& shards);
int print_change(const Operator& op, const net::administration::PlacementChange& change,
                 bool dry_run);

// The map and the moves are in the first group's log, which reaches a node only from its leader.
inline bool may_be_stale(const net::administration::Shards& shards) {
  return shards.groups.empty() || shards.groups.front().leader == 0;
}

}  // namespace synchrodb::cli
