// Deletes this node's replicas of groups that have removed it.
//
// The placement only says where to look. A replica goes once the group's own leader has confirmed,
// by a linearizable read, a configuration without this node.
#pragma once

#include "engine/sharding/shard_host.h"

namespace synchrodb {

class Dropper {
 public:
  // References outlive this.
  Dropper(Env& env, ShardHost& host);

  // Once over all groups. Parks.
  void look();

 private:
  bool seems_removed(const Replica& replica) const;
  void drop_if_removed(Replica& replica);

  Env& env_;
  ShardHost& host_;
  Client client_;
};

}  // namespace synchrodb
