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
#include "cmd/cli/transfer/sources/deployment.h"

namespace synchrodb::cli::transfer {

// Of the latest snapshot, but for `written` and `deleted`, which add up.
struct Tally {
  std::uint64_t written = 0;
  std::uint64_t deleted = 0;
  std::uint64_t verified = 0;
  std::uint64_t expired = 0;
  std::uint64_t different = 0;
};

inline constexpr const char* kOnlyInCluster = "is in the cluster, but not in the source";

bool is_verified(Match match);
// The end of a sentence about a key that is not verified.
std::string problem_of(Match match);
// Whether a command can name the key in the cluster, whatever its value.
bool is_nameable(const rdb_file::Key& key);
// Throws if `count` keys are only in the cluster.
void require_no_extra_keys(std::uint64_t count);

class Importer {
 public:
  Importer(Cluster& cluster, Progress& progress) : cluster_(cluster), progress_(progress) {}

  Tally& tally() { return tally_; }
  // The message for so many keys that differ, with the likely cause.
  std::string describe_failure(std::uint64_t keys);
  // Counts a key, and names it if it is among the first few.
  void name(std::uint64_t& count, const KeyName& key, const std::string& problem);

  void for_extra_keys(Deployment& source, const Cluster::Page& visit);
  void for_obstacles(Snapshot& snapshot, const std::function<void(const rdb_file::Key&)>& visit);

  // These two change nothing. They name the first few keys, and count all.
  std::uint64_t count_conflicts(Snapshot& snapshot);
  std::uint64_t count_extra_keys(Deployment& source);
  // The same among some keys.
  std::uint64_t count_extra_keys(Deployment& source, const std::vector<KeyName>& keys);

  // Deletes the keys that the source does not have.
  void remove_extra_keys(Deployment& source);
  // For an empty cluster: writes without looking first.
  void load(Snapshot& snapshot);
  // Writes the keys that are missing, and with `replace` those that differ. True if this pass has
  // verified all keys, because it wrote none and the cluster evicts none.
  bool complete(Snapshot& snapshot, bool replace);
  // A pass of its own after the last write, because any write may evict a key that came before.
  void verify(Snapshot& snapshot);
  // Deletes the cluster's versions of keys that have got an obstacle.
  void remove_outdated(Snapshot& snapshot);

 private:
  using Visit = std::function<void(KeyCopier&, Batch&)>;

  void for_live_keys(Snapshot& snapshot, const std::string& activity, const Visit& visit);
  void name_lasting(std::uint64_t& count, std::uint64_t database,
                    const std::vector<std::string>& names);
  void verify_batch(KeyCopier& copier, const Batch& batch);

  Cluster& cluster_;
  Progress& progress_;
  Tally tally_;
  Progress::Clock::time_point last_write_;
};

}  // namespace synchrodb::cli::transfer
