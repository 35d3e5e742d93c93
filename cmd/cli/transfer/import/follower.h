// Applies a source's writes to the cluster.
//
// A write is replayed as the command that the source sent. That fails for a command of a newer
// Redis, for a key that expired here before the source prolonged it, and when a lost connection
// leaves the outcome unknown. Then the command's keys are stale, and are copied from the source as
// they are now. Such a copy is ahead of the stream: it holds every change up to the offset at which
// it was read, so those changes are not replayed.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cmd/cli/transfer/cluster.h"
#include "cmd/cli/transfer/import/changed_keys.h"
#include "cmd/cli/transfer/sources/source.h"

namespace synchrodb::cli::transfer {

class Follower {
 public:
  // `source` has a feed. `changed` is told of the keys that are written.
  Follower(Source& source, Cluster& cluster, ChangedKeys& changed, Progress& progress)
      : source_(source),
        feed_(source.feed()),
        cluster_(cluster),
        changed_(changed),
        progress_(progress) {}

  // Applies a batch of the changes that have arrived. False if there was none.
  bool step();
  // Copies these keys as the source has them now.
  void copy_again(const std::vector<KeyName>& keys);

  std::uint64_t applied() const { return applied_; }
  bool has_seen_functions() const { return has_seen_functions_; }

 private:
  struct Write {
    Change change;
    std::vector<KeyName> keys;
    bool replayable = false;
  };

  std::vector<Write> take_writes();
  void ask_for_keys(std::vector<Write>& writes);
  void replay(std::span<Write> writes);
  void apply_keyless(const Change& change);
  bool touches_stale(const Write& write) const;
  bool is_ahead(const KeyName& key, const Change& change) const;
  void mark_stale(const Write& write);
  void note_keys(const Write& write);
  void copy_stale();
  void copy(const std::vector<KeyName>& names);

  static void find_keys(Write& write);
  static void order_by_slot(std::span<Write> writes);

  Source& source_;
  ChangeFeed& feed_;
  Cluster& cluster_;
  ChangedKeys& changed_;
  Progress& progress_;
  std::set<KeyName> stale_;
  std::map<KeyName, std::int64_t> copied_at_;  // offsets that the feed has not passed
  std::uint64_t applied_ = 0;
  bool has_seen_functions_ = false;
};

}  // namespace synchrodb::cli::transfer
