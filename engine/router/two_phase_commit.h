// The client's part of two-phase commit; the protocol is in engine/sharding/README.md.
//
// The client holds nothing that must survive it: a participant that hears no more asks the
// coordinator (engine/sharding/resolver.h).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/placement/shard_operation.h"
#include "engine/router/group_channel.h"
#include "engine/router/retry_policy.h"
#include "engine/router/routes.h"

namespace synchrodb {

// The argument for the participant's Finish. It is empty if no commit is on record, which means an
// abort once the decision can run no more. Nothing: the coordinator has not answered. Parks.
std::optional<std::string> read_decision(GroupChannel& coordinator, const TransactionId& id,
                                         GroupId participant);

// What the client's node knows of the groups. Both are empty for a client outside the cluster.
struct LeaderHints {
  std::function<bool(GroupId)> is_leaderless = {};
  std::function<std::uint64_t()> groups = {};
};

// One attempt at one transaction. A refusal as its outcome means that nothing was executed, and
// that the caller may try again.
class TwoPhaseCommit {
 public:
  // What it needs of its client. The channels and the map outlive the attempt.
  struct Groups {
    std::function<GroupChannel&(GroupId)> channel;
    const SlotMap& map;
    Backoff backoff;             // for slots that are locked
    Duration lock_timeout = {};  // how long a prepare may wait at its leader; zero: as any write
    // Whether a lock on all groups leaves this one out. The attempt is refused if such a group
    // turns out to have slots, unless it is among `lost`.
    std::function<bool(GroupId)> skips = {};
    std::vector<GroupId> lost = {};  // see shard_ops::PrepareAll
    LeaderHints leaders = {};
  };
  struct Coordinator {
    GroupId group;
    // Names the decision. If the group is also locked, this is not Groups' channel to it.
    GroupChannel& channel;
  };
  // Whether the request has its session and sequence number already.
  enum class Naming : std::uint8_t { kHere, kByCaller };
  // Gets the name of the lock, and what the locked groups know of all.
  using WhileLocked = std::function<void(const TransactionId&, const Layout&)>;

  TwoPhaseCommit(Groups groups, Coordinator coordinator, Request request, Naming naming);

  // `participants`: the request's keys in all groups but the coordinator, whose id is the highest.
  Outcome commit(KeysByGroup participants) &&;
  // For a command that changes every group. The meta group coordinates.
  Outcome commit_everywhere() &&;
  // Locks every group, calls `meanwhile`, and unlocks them. It is not called if a group cannot be
  // locked.
  void with_all_locked(const WhileLocked& meanwhile) &&;

 private:
  // These return a failure, or nothing.
  std::optional<Outcome> await_leader(GroupId group) const;
  std::optional<Outcome> begin();
  std::optional<Outcome> prepare_all(Layout& all);
  bool is_skipped(GroupId group) const;
  // Unless the outcome is answered with a bulk, the transaction is over, and the outcome is its
  // own.
  Outcome prepare(GroupId group, const ShardOperation& locking,
                  const std::vector<std::string_view>& keys);
  Outcome decide(const ShardOperation& deciding, const std::vector<std::string>& read_sets);
  Outcome abort(Outcome outcome);
  bool may_turn_stale() const;
  std::optional<Outcome> check_watch(GroupId first_unlocked, std::size_t attempt);
  void finish(GroupChannel& participant, std::string write_set) const;
  void finish_as_recorded();

  Groups groups_;
  GroupChannel& coordinator_;
  Request request_;
  Naming naming_;
  TransactionId id_;
  std::vector<std::pair<GroupId, GroupChannel*>> participants_;
};

}  // namespace synchrodb
