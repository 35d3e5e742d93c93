// The keys that may differ between source and cluster since all keys were verified. The source's
// changes are known from its replication stream. Those in the cluster, by eviction or by other
// clients, are known from CLIENT TRACKING.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "cmd/cli/transfer/cluster.h"

namespace synchrodb::cli::transfer {

class ChangedKeys {
 public:
  // For each key, whether the source has written it.
  using Keys = std::map<KeyName, bool>;

  // Starts to listen to the cluster.
  ChangedKeys(Cluster& cluster, Progress& progress);

  // False after a change whose keys are unknown. No keys are collected from then on.
  bool is_complete() const { return link_.has_value(); }
  void lose_track(const std::string& why);

  // A write of the source is to be added before it is replayed.
  void add(const KeyName& key, bool by_source);
  // Adds the keys that the cluster has reported. To be called several times a second.
  void poll();
  // The cluster does not say in which database a key has changed, so poll() adds it in each one
  // that had keys at the start or was written since. This loses track if another one has keys.
  void check_databases();

  // Without the deferred ones.
  std::size_t size() const { return recent_.size() + aging_.size() + quiet_.size(); }
  // Removes up to `most` keys that have not changed for a second.
  Keys take_quiet(std::size_t most);
  Keys take_all();
  // Keeps a key for take_all(), unless it changes again.
  void defer(const KeyName& key, bool by_source) { deferred_[key] = by_source; }
  // Keeps the later changes of a key for take_all().
  void always_defer(const KeyName& key) { always_deferred_.insert(key); }

 private:
  void receive_reports();

  Cluster& cluster_;
  Progress& progress_;
  std::optional<Link> link_;
  std::set<std::uint64_t> databases_;
  // A key is in at most one of these four. It passes through the first three in turn.
  Keys recent_;
  Keys aging_;
  Keys quiet_;
  Keys deferred_;
  std::set<KeyName> always_deferred_;
  Progress::Clock::time_point aging_since_ = Progress::Clock::now();
};

}  // namespace synchrodb::cli::transfer
