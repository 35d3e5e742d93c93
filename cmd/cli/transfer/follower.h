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

#include "cmd/cli/transfer/change_feed.h"
#include "cmd/cli/transfer/cluster.h"
#include "cmd/cli/transfer/source.h"

namespace synchrodb::cli::transfer {

class Follower {
 public:
  Follower(Source& source, ChangeFeed& feed, Cluster& cluster, Progress& progress)
      : source_(source), feed_(feed), cluster_(cluster), progress_(progress) {}

  // Applies a batch of the changes that have arrived. False if there was none.
  bool step();
  std::uint64_t applied() const { return applied_; }

 private:
  using KeyName = std::pair<std::uint64_t, std::string>;  // with its database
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
  void copy(const std::vector<KeyName>& names);

  static void find_keys(Write& write);
  static void order_by_slot(std::span<Write> writes);

  Source& source_;
  ChangeFeed& feed_;
  Cluster& cluster_;
  Progress& progress_;
  std::set<KeyName> stale_;
  std::map<KeyName, std::int64_t> copied_at_;  // offsets that the feed has not passed
  std::uint64_t applied_ = 0;
};

}  // namespace synchrodb::cli::transfer
