// Where a session that a client names itself is kept. Such a session follows its writes from group
// to group, and leaves a forwarding address behind (engine/sharding/README.md).
#pragma once

#include <cstdint>
#include <optional>

#include "engine/placement/refusal.h"

namespace synchrodb {

struct SessionPlace {
  GroupId group = kMetaGroup;
  SessionId session;        // its id in that group
  std::uint64_t moves = 0;  // 0: it is where it was opened
  // The request for which it came here. Earlier ones are stale.
  std::uint64_t first = 0;
  // That request is a two-phase commit, which only the client that made this place may decide.
  bool for_commit = false;

  bool is_reserved_for(std::uint64_t sequence) const { return for_commit && sequence == first; }
  bool operator==(const SessionPlace&) const = default;

  // What a session with this forwarding address answers.
  Reply refusal() const;
  static std::optional<SessionPlace> in(const Refusal& refusal);
  static std::optional<SessionPlace> in(const Reply& reply);
};

}  // namespace synchrodb
