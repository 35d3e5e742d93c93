// Writes batches of keys to the cluster, and compares them with what it holds. Keys must have no
// obstacle.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "cmd/cli/transfer/cluster.h"
#include "cmd/cli/transfer/snapshot.h"

namespace synchrodb::cli::transfer {

// What the cluster holds under a key's name.
enum class Match : std::uint8_t {
  kEqual,
  kMissing,
  kExpiring,  // missing, but the key's expiry has come or is within the tolerance
  kOtherValue,
  kOtherExpiry,
};

// Expiries that differ by no more than this count as equal. A leader moves an absolute expiry while
// its log time is ahead of its clock, and Redis 6 replicates some expiries as durations.
inline constexpr std::int64_t kExpiryToleranceMs = 1000;

class KeyCopier {
 public:
  // `pace` is for the values of the keys that will be given.
  KeyCopier(Cluster& cluster, Progress& progress, const rdb_file::Pace& pace)
      : cluster_(cluster), progress_(progress), pace_(pace) {}

  // Each key appears whole. Without `replace`, an existing key stays as it is.
  void write(const Batch& batch, bool replace);
  // One for each key.
  std::vector<Match> compare(const Batch& batch);

 private:
  void send_write(Link& link, const rdb_file::Key& key, bool replace);
  Match receive_match(Link& link, const rdb_file::Key& key);

  Cluster& cluster_;
  Progress& progress_;
  const rdb_file::Pace& pace_;
};

// A pipeline costs a round trip between nodes at each change of database or Raft group. Groups own
// ranges of slots, so this order has few such changes.
void sort_by_slot(Batch& batch);

}  // namespace synchrodb::cli::transfer
