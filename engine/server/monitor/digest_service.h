// A replica's part in `cluster verify` (verify.h).
//
// The first request makes the node remember the digest after each entry that it applies, and begin
// to scrub the keys. Later ones ask for the digest at an index, and for the scrub's result. So
// nothing is written to the log, and no client waits. Every member has group 1, so the first
// request for that group also begins the check of the node's files.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "engine/env/transport.h"
#include "engine/keyspace/keyspace.h"
#include "engine/server/monitor/folder_scrub.h"

namespace synchrodb {

struct ServerParts;

struct DigestReply {
  Index applied;
  std::optional<std::uint64_t> digest = {};  // at the index that was asked for
  std::optional<ScrubState> scrub = {};      // nothing: none has begun since the node's start
  std::optional<FolderReport> files = {};    // only for group 1, and from release 0.5 on

  std::string encode() const;
  // Hostile input is safe.
  static std::optional<DigestReply> decode(std::string_view bytes);
};

// `index` 0 makes it the first request.
ClientRequest make_digest_request(GroupId group, Index index);

class DigestService {
 public:
  // `parts` and the folder's disks outlive this.
  DigestService(const ServerParts& parts, const DataFolder& folder)
      : parts_(parts), files_(parts, folder) {}

  // Never parks.
  ClientReply answer(const ClientRequest& request);
  // To be called now and then.
  void forget_abandoned();

 private:
  // The digests after consecutive entries.
  struct Trail {
    Index last;
    std::deque<std::uint64_t> digests;
    Instant begun;

    void add(Index index, std::uint64_t digest);
    std::optional<std::uint64_t> at(Index index) const;
  };

  void begin(GroupId group);
  void scrub(GroupId group);

  const ServerParts& parts_;
  FolderScrub files_;
  std::map<GroupId, Trail> trails_;
  std::map<GroupId, ScrubState> scrubs_;
};

}  // namespace synchrodb
