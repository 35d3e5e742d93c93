// Monotonic atomic view, read atomic and causal consistency: who has seen a transaction misses none
// of its writes. They differ in what a read has seen: the writers of earlier reads of its
// transaction, those of all its reads, or also all that those have seen.
//
// A read that has seen a writer of its key returns that version or a later one. Lists show whether
// it did. Of registers this forces an order on the two writers, and the model holds exactly if
// these orders and the reads make no cycle (Biswas and Enea, OOPSLA 2019).
#pragma once

#include "sim/check/transactions/phenomena.h"

namespace synchrodb::check {

// Reports one case of the first of observed-transaction-vanishes, fractured-read and
// causality-violation that there is. Returns those for which the steps or the memory ran out. For
// histories in which nothing was found against read-committed.
AnomalySet find_missed_writes(const VersionIndex& index, const TransactionOptions& options,
                              PhenomenonSink& sink);

}  // namespace synchrodb::check
