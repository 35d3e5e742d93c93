// The running servers behind one address: a single one, or all masters of a Redis Cluster.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cmd/cli/transfer/sources/slot_map.h"
#include "cmd/cli/transfer/sources/source.h"

namespace synchrodb::cli::transfer {

class Deployment {
 public:
  // With `one_shard`, a node of a Redis Cluster is taken for a single server.
  Deployment(Progress& progress, net::Dialer& dialer, SourceUrl url, bool one_shard);

  const std::vector<std::unique_ptr<Source>>& masters() const { return masters_; }
  // An index into masters().
  std::size_t master_of(std::string_view key) const;
  // Whether the address is one of a Redis Cluster.
  bool is_sharded() const { return masters_.front()->is_shard(); }

  // A snapshot of each master in turn, by PSYNC. Each master then has a feed.
  std::unique_ptr<Snapshot> replicate();
  // The same by SCAN and DUMP, without feeds.
  std::unique_ptr<Snapshot> scan();

  // As Source's, at the master of each key. read() returns the keys in any order.
  std::vector<std::string> lacking(std::uint64_t database, const std::vector<std::string>& names);
  std::vector<SourceKey> read(std::span<const KeyName> names);
  std::vector<std::string> libraries();

  // Throws Discontinuity if a slot has changed its master or is migrating, and Outage if a master
  // does not answer.
  void require_same_slots();
  // After a Discontinuity: waits until the slots stand still, and connects to their masters.
  void rediscover();

 private:
  SlotOwners read_owners();
  void connect_to_masters();
  void notice_failover();

  Progress& progress_;
  net::Dialer& dialer_;
  SourceUrl url_;
  std::optional<SlotOwners> slots_;  // nothing for a single server
  std::vector<std::unique_ptr<Source>> masters_;
};

}  // namespace synchrodb::cli::transfer
