// A running Redis or Valkey server to import from. It is only read: its snapshot and its later
// writes come as they would to a replica.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "cmd/cli/transfer/change_feed.h"
#include "cmd/cli/transfer/peer.h"
#include "cmd/cli/transfer/snapshot.h"
#include "engine/base/result.h"

namespace synchrodb::cli::transfer {

struct SourceUrl {
  Endpoint endpoint;
  bool tls = false;
};

bool is_url(std::string_view text);
// redis://[[USER]:PASSWORD@]HOST[:PORT], or rediss:// for TLS. Errors do not repeat the password.
Result<SourceUrl> parse_source_url(std::string_view text);

// A snapshot, and all that the source executes after it.
struct Replication {
  std::unique_ptr<Snapshot> snapshot;
  std::unique_ptr<ChangeFeed> feed;
};

class Source {
 public:
  Source(Progress& progress, net::Dialer& dialer, const Endpoint& endpoint);

  // Whether it is a node of a Redis Cluster, which has only some slots.
  bool is_shard() const { return is_shard_; }

  // Makes the source fork and save.
  Replication replicate();
  // The end of its replication stream.
  std::int64_t offset();
  // Those of `names` that it does not have.
  std::vector<std::string> lacking(std::uint64_t database, const std::vector<std::string>& names);

  // As Peer's, but a source that has restarted is a Failure: it may have lost its data.
  void retrying(const Peer::Work& work) { peer_.retrying(work); }

 private:
  void greet(Link& link);
  std::unique_ptr<MappedFile> download(Link& link);

  Progress& progress_;
  kj::Timer& timer_;
  std::string run_id_;
  std::string valkey_version_;  // empty for Redis
  bool is_shard_ = false;
  Peer peer_;  // last, because its constructor greets
};

// Receives the reply to INFO replication.
std::int64_t receive_offset(Link& link);

}  // namespace synchrodb::cli::transfer
