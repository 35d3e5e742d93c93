// What the fibers that look after shards need of their node.
#pragma once

#include <vector>

#include "engine/env/env.h"
#include "engine/placement/disk_report.h"
#include "engine/placement/shard_state.h"
#include "engine/replica/replica.h"
#include "engine/router/client.h"

namespace synchrodb {

// What the node's periodic work asks of every group.
struct GroupSummary {
  NodeId leader;                  // 0: unknown
  bool leads = false;             // this node does
  bool has_transactions = false;  // locks, or decisions that are not forgotten yet
  Index commit;

  bool operator==(const GroupSummary&) const = default;
};

GroupSummary summarize(const Replica& replica);

class ShardHost {
 public:
  virtual ~ShardHost() = default;

  // Null: the node has not heard of the group yet. A replica lives as long as the node, and is
  // empty while the group is placed elsewhere.
  virtual Replica* replica(GroupId group) = 0;
  // False: this node is no member of the group, and must ask others for it.
  virtual bool holds(GroupId group) const = 0;
  // Whom the node takes for the group's leader, whether or not it holds it; 0: nobody.
  virtual NodeId leader(GroupId group) const = 0;
  // May grow while the caller is parked.
  virtual const std::vector<Replica*>& replicas() const = 0;
  // Of `replicas()[position]`, as it is now. A sleeping replica is not touched for it: with a
  // thousand groups, the cache misses would be a quarter of an idle node's work.
  virtual GroupSummary summary(std::size_t position) const = 0;
  // For how long the node's disk has been at one write or sync; zero: it is idle.
  virtual Duration disk_busy_for() const = 0;
  // As of a second ago at most.
  virtual DiskReport disk_report() const = 0;
  // The node's data is in its memory alone, and it writes nothing any more.
  virtual bool has_lost_folder() const = 0;
  // The option `replica-move-rate`, in bytes a second; 0: no limit.
  virtual std::uint64_t replica_move_rate() const = 0;
  // Starts the groups that the meta group's directory has added. Parks.
  virtual Result<> host_new_groups() = 0;
  // Removes the entries that no replica needs from the node's files, soon. Never parks.
  virtual void purge_disk() = 0;
};

inline bool leads(const Replica& replica) {
  return replica.protocol().status().role == Role::kLeader;
}

inline const Placement& placement_of(ShardHost& host) {
  return host.replica(kMetaGroup)->state_machine().shards().directory.placement;
}

// As cluster_members(), by the latest configuration in the node's log.
inline Configuration members_of(ShardHost& host) {
  return cluster_members(host.replica(kMetaGroup)->protocol().configuration(), placement_of(host));
}

// The group has neither slots nor a leader, as far as this node knows, so nothing waits for it.
inline bool is_dispensable(ShardHost& host, GroupId group) {
  const Replica* meta = host.replica(kMetaGroup);
  return meta != nullptr && !host.leader(group) && placement_of(host).selective &&
         !meta->state_machine().shards().needs(group);
}

// Locking all groups takes a commit in each, one after the other: `few` is for up to 64 of them.
inline Duration scaled_for_all_groups(const ShardHost& host, Duration few) {
  return few * static_cast<std::int64_t>((host.replicas().size() + 63) / 64);
}

// For one fiber's requests. It begins with the leaders that the node knows.
inline Client make_host_client(Env& env, ShardHost& host) {
  ClientOptions options;
  options.retry.timeout_growth = 2;
  Client client(env.clock, env.fibers, env.transport, env.random, options, {env.self});
  client.ask_first([&host](GroupId group) { return host.leader(group); });
  return client;
}

// True once the replica has applied the entry and is between two commands. Parks.
inline bool await_applied(Env& env, Replica& replica, Index index, Duration timeout) {
  const Instant deadline = env.clock.now() + timeout;
  while (replica.await_gap(deadline)) {
    if (replica.state_machine().applied() >= index) return true;
    if (env.clock.now() >= deadline || replica.vacant()) break;
    sleep_until(env.fibers, env.clock.now() + milliseconds(1));
  }
  return false;
}

}  // namespace synchrodb
