// Prefix consistency: each transaction sees a beginning of one order of all. That is impossible
// exactly if there is a cycle in which every rw comes right after a wr (Cerone, Gotsman and Yang,
// CONCUR 2017): who saw one and missed another puts the two in that order.
#pragma once

#include <vector>

#include "sim/check/transactions/dependency_graph.h"

namespace synchrodb::check {

struct SnapshotEdge {
  TransactionId from;
  TransactionId to;
  EdgeKind kind;
};

// Such a cycle of data, which meets each transaction once; empty if there is none. Linear time.
std::vector<SnapshotEdge> find_snapshot_cycle(const VersionIndex& index,
                                              const DependencyGraph& graph);

}  // namespace synchrodb::check
