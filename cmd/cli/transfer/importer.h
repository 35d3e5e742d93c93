// The passes that bring a snapshot into the cluster. Each can be repeated, and keeps no state but
// the cluster's keys: that is how an interrupted import resumes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cmd/cli/transfer/cluster.h"
#include "cmd/cli/transfer/key_copier.h"
#include "cmd/cli/transfer/snapshot.h"
#include "cmd/cli/transfer/source.h"

namespace synchrodb::cli::transfer {

// Of the latest snapshot, but for `written` and `deleted`, which add up.
struct Tally {
  std::uint64_t written = 0;
  std::uint64_t deleted = 0;
  std::uint64_t verified = 0;
  std::uint64_t expired = 0;
  std::uint64_t different = 0;
};

class Importer {
 public:
  Importer(Cluster& cluster, Progress& progress) : cluster_(cluster), progress_(progress) {}

  const Tally& tally() const { return tally_; }

  // These two change nothing. They name the first few keys, and count all.
  std::uint64_t count_conflicts(Snapshot& snapshot);
  std::uint64_t count_extra_keys(Source& source);

  // Deletes the keys that the source does not have.
  void remove_extra_keys(Source& source);
  // For an empty cluster: writes without looking first.
  void load(Snapshot& snapshot);
  void verify(Snapshot& snapshot);
  // Writes the keys that are missing, and with `replace` those that differ. Verifies each batch.
  void complete(Snapshot& snapshot, bool replace);
  // Deletes the cluster's versions of keys that have got an obstacle.
  void remove_outdated(Snapshot& snapshot);

 private:
  using Visit = std::function<void(KeyCopier&, Batch&)>;

  void for_live_keys(Snapshot& snapshot, const std::string& activity, const Visit& visit);
  void for_extra_keys(Source& source, const Cluster::Page& visit);
  void verify(KeyCopier& copier, const Batch& batch);
  void name(std::uint64_t& count, const rdb_file::Key& key, const std::string& problem);

  Cluster& cluster_;
  Progress& progress_;
  Tally tally_;
};

}  // namespace synchrodb::cli::transfer
