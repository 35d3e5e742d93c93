#include "engine/replica/clients/waiting_clients.h"

#include <algorithm>

#include "engine/placement/shard_state.h"
#include "engine/replica/clients/client_replies.h"

namespace synchrodb {

Instant WaitingClients::deadline() const {
  return std::min(
      {locked_writes.deadline(), locked_reads.deadline(), blocked.deadline(), held.deadline()});
}

// The leader of another group may know none of this one's present members, and has to follow them.
// So a node that was removed points to one of its successors.
ClientReply WaitingClients::not_leader() const {
  const NodeId leader = protocol_.status().leader;
  const Configuration& members = protocol_.configuration();
  if (leader || members.voters.empty() || members.contains(env_.self) ||
      !state_.shards().in_use()) {
    return synchrodb::not_leader(leader);
  }
  return synchrodb::not_leader(members.voters[env_.random.below(members.voters.size())]);
}

}  // namespace synchrodb
