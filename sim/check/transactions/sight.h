// Which transactions one has seen, and through which reads.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "sim/check/transactions/version_index.h"

namespace synchrodb::check {

// Searches backwards from one transaction at a time. Who reads a list sees the writers of all its
// elements.
class Sight {
 public:
  // `reader` saw `version` of `writer` with micro-operation `micro`.
  struct Link {
    TransactionId writer;
    TransactionId reader;
    std::uint32_t micro;
    VersionId version;
  };

  // `index` must outlive it.
  explicit Sight(const VersionIndex& index);

  // One link for each transaction that `reader` saw, by its first read that did; if `transitive`,
  // then also for those that they saw. Only of transactions with `places[id] >= least`, where
  // `places` follows reads and the order of lists. Valid until the next call.
  std::span<const Link> look(TransactionId reader, bool transitive,
                             std::span<const std::uint32_t> places, std::uint32_t least);
  // How the last `look` came to `writer`: from the link of that writer to one of the reader.
  std::vector<Link> chain(TransactionId writer) const;
  // Micro-operations and versions that all searches have looked at.
  std::uint64_t steps() const { return steps_; }

 private:
  void follow_reads(TransactionId reader, std::span<const std::uint32_t> places,
                    std::uint32_t least);

  const VersionIndex& index_;
  std::vector<Link> links_;
  // The number of the last search that met it, by transaction and by version.
  std::vector<std::uint64_t> met_;
  std::vector<std::uint64_t> met_version_;
  std::uint64_t search_ = 0;
  std::uint64_t steps_ = 0;
};

}  // namespace synchrodb::check
