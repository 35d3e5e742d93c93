#include "engine/sharding/shard_host.h"

#include "engine/placement/shard_state.h"

namespace synchrodb {

GroupSummary summarize(const Replica& replica) {
  const ProtocolStatus status = replica.protocol().status();
  const TransactionTable& table = replica.state_machine().shards().transactions;
  return {.leader = status.leader,
          .leads = status.role == Role::kLeader,
          .has_transactions = !table.locks().empty() || !table.decisions().empty(),
          .commit = status.commit};
}

}  // namespace synchrodb
