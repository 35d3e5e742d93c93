#include "sim/check/transactions/snapshot_cycle.h"

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include <utility>

#include "sim/check/transactions/components.h"

namespace synchrodb::check {
namespace {

using TransactionPairs = absl::flat_hash_set<std::pair<TransactionId, TransactionId>>;

// Who reads a list after appending to it sees the append before its own, though the graph has only
// a ww for that. Pairs of the writer and the reader.
TransactionPairs seen_behind_own_appends(const VersionIndex& index) {
  const TransactionHistory& history = index.history();
  TransactionPairs pairs;
  if (history.kind() != TransactionKind::kListAppend) return pairs;
  for (VersionId version = 0; version < index.version_count(); ++version) {
    for (const TransactionId reader : index.readers(version)) {
      VersionId before = version;
      while (index.writer(before) == reader) --before;
      if (before != version) pairs.emplace(index.writer(before), reader);
    }
  }
  return pairs;
}

// Of a cycle of states that meets a transaction as unseen and as seen, what leads from the one to
// the other is a cycle too: whatever may follow the first may follow the second.
void meet_each_once(std::vector<Hop>* cycle) {
  for (bool again = true; again;) {
    again = false;
    absl::flat_hash_map<TransactionId, std::size_t> places;
    for (std::size_t i = 0; i < cycle->size() && !again; ++i) {
      const auto [first, fresh] = places.try_emplace((*cycle)[i].node / 2, i);
      if (fresh) continue;
      const auto begin = cycle->begin() + static_cast<std::ptrdiff_t>(first->second);
      const auto end = cycle->begin() + static_cast<std::ptrdiff_t>(i);
      if (begin->node % 2 == 0) {
        *cycle = std::vector<Hop>(begin, end);
      } else {
        cycle->erase(begin, end);
      }
      again = true;
    }
  }
}

}  // namespace

std::vector<SnapshotEdge> find_snapshot_cycle(const VersionIndex& index,
                                              const DependencyGraph& graph) {
  const TransactionPairs seen = seen_behind_own_appends(index);
  // States are transactions, twice each: whether it has seen the one before.
  const auto next = [&](std::uint32_t state, std::uint32_t* position) {
    const TransactionId from = state / 2;
    const auto edges = graph.edges(from);
    while (*position < edges.size()) {
      const DependencyGraph::Edge edge = DependencyGraph::edge(edges[(*position)++]);
      const Dependency dependency = edge.kind.dependency();
      if (edge.kind.level() != Level::kData) continue;
      if (dependency == Dependency::kRw && state % 2 == 0) continue;
      const bool sees = dependency == Dependency::kWr ||
                        (dependency == Dependency::kWw && seen.contains({from, edge.to}));
      return 2 * edge.to + (sees ? 1U : 0U);
    }
    return kNoNode;
  };
  const auto states = static_cast<std::uint32_t>(2 * graph.size());
  std::vector<Hop> cycle = first_cycle(strong_components(states, next), next);
  meet_each_once(&cycle);
  std::vector<SnapshotEdge> edges;
  for (const Hop& hop : cycle) {
    const auto edge = DependencyGraph::edge(graph.edges(hop.node / 2)[hop.position - 1]);
    edges.push_back({hop.node / 2, edge.to, edge.kind});
  }
  return edges;
}

}  // namespace synchrodb::check
