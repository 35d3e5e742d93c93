// Keeps a verified copy of a deployment verified while the deployment takes writes.
//
// Each write is replayed. Once its keys have been quiet for a second, they are read on both sides
// and compared, so the cut-over has to compare only the keys of the last seconds.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cmd/cli/transfer/import/changed_keys.h"
#include "cmd/cli/transfer/import/follower.h"
#include "cmd/cli/transfer/import/importer.h"
#include "cmd/cli/transfer/sources/deployment.h"

namespace synchrodb::cli::transfer {

class LiveCopy {
 public:
  // Verifies the snapshot, which the importer has written, and throws if a key differs. Each master
  // must have the feed of that snapshot.
  LiveCopy(Deployment& source, Snapshot& snapshot, Cluster& cluster, Importer& importer,
           Progress& progress);

  // Applies what has arrived, and compares some keys. Waits a moment if there is nothing to do.
  void advance(const std::string& activity);
  // Applies all that the source has executed so far.
  void catch_up();

  // Ends the copy. Returns the keys that are known to have changed in the cluster, but not in the
  // source.
  std::vector<KeyName> changed_only_in_cluster();
  // After catch_up(): compares the keys that have changed, rewrites those that differ, and updates
  // the importer's tally. False if only a comparison of all keys can tell.
  bool finish(bool deletes_foreign_keys);

  // After finish().
  std::uint64_t keys_with_obstacles() const { return obstacles_.size(); }
  const std::vector<std::string>& libraries() const { return libraries_; }

 private:
  struct Difference {
    KeyName key;
    bool by_source = false;  // the source has written the key
    bool only_in_cluster = false;
    std::string problem;
  };
  using Differences = std::vector<Difference>;

  bool step();
  void check_slots();
  bool compare_quiet_keys();
  Differences compare(const ChangedKeys::Keys& keys);
  void compare_batch(std::span<const KeyName> names, Differences& differences);
  void note_obstacle(const KeyName& name, const std::string& obstacle);
  void rewrite(const Differences& differences);
  void require_none_foreign(const Differences& differences);
  bool read_source(const std::function<void()>& read);

  Deployment& source_;
  Cluster& cluster_;
  Importer& importer_;
  Progress& progress_;
  ChangedKeys changed_;
  std::deque<Follower> followers_;  // one for each master
  std::set<KeyName> obstacles_;
  std::vector<std::string> libraries_;
  Progress::Clock::time_point last_write_;
  Progress::Clock::time_point polled_;
  Progress::Clock::time_point slots_checked_ = Progress::Clock::now();
};

}  // namespace synchrodb::cli::transfer
