#include "engine/node/readiness.h"

#include <algorithm>

#include "engine/node/node.h"
#include "engine/placement/shard_state.h"

namespace synchrodb {
namespace {

bool is_learner(const Replica& replica) {
  return replica.protocol().status().role == Role::kLearner;
}

std::string lack_of(const Replica& replica, bool damaged) {
  const ProtocolStatus status = replica.protocol().status();
  if (status.recovering && damaged) {
    return "this node has lost entries that it had acknowledged, and neither votes nor leads until "
           "it has them again";
  }
  if (!status.leader) return "no leader is known";
  const Index held = std::min(status.applied, status.durable);
  if (status.recovering && held >= status.leader_commit) return "catching up";
  if (held >= status.leader_commit) return "the leader has not committed an entry of its term yet";
  std::string lack = "catching up: this node has entry " + std::to_string(held.value) + " of " +
                     std::to_string(status.leader_commit.value);
  if (replica.lacks_room()) return lack + ", and its disk has no room for the rest";
  if (replica.snapshot_received() == 0) return lack;
  return lack + ", and " + std::to_string(replica.snapshot_received()) + " bytes of a snapshot";
}

}  // namespace

void Readiness::look(Instant now) {
  const std::vector<Replica*>& replicas = node_.replicas();
  // A group that is founded while the node is ready gets the same time as one that elects.
  groups_.resize(replicas.size(), Group{why_not_.empty(), now});
  lag_ = {};
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    if (node_.is_needed_by(replicas[i]->group())) {
      follow(*replicas[i], groups_[i], now);
    } else {
      groups_[i] = {.close = why_not_.empty(), .level = now, .needed = false};
    }
    lag_ = std::max(lag_, now - groups_[i].level);
  }
  why_not_ = find_obstacle(now);
}

// A quorum needs only the disk, and a long command delays every node alike: so what is applied
// counts only until the node is close. So does the term, for a new leader may not know its commit.
void Readiness::follow(const Replica& replica, Group& group, Instant now) {
  const ProtocolStatus status = replica.protocol().status();
  group.needed = true;
  if (status.leader) {
    const Index held = std::min(status.durable, group.close ? status.commit : status.applied);
    // A new leader may know of less than its predecessor.
    if (!group.goal || held >= status.leader_commit || group.goal->commit > status.leader_commit) {
      group.goal = Goal{status.leader_commit, now};
    }
    if (held >= group.goal->commit) {
      group.level = group.goal->heard;
      group.goal = Goal{status.leader_commit, now};
      group.close = group.close || (now - group.level <= kReadyWithin &&
                                    replica.protocol().term_at(held) == status.term);
    }
  }
  if (now - group.level > kStaysWithin || status.recovering || replica.snapshot_received() > 0) {
    group.close = false;
  }
}

std::string Readiness::find_obstacle(Instant now) const {
  const std::vector<Replica*>& replicas = node_.replicas();
  if (std::string disk = node_.disk_obstacle(); !disk.empty()) return disk;
  if (replicas.empty()) return "recovering";
  // A write that began a moment after the node was last level is the cause of its lag.
  const Duration busy = node_.writer()->busy_for(now);
  if (busy > kStaysWithin || (busy > kReadyWithin && lag_ > kStaysWithin)) {
    return "the disk has not finished a write for " + std::to_string(busy.ns / seconds(1).ns) +
           " s";
  }
  const std::uint64_t founded = replicas.front()->state_machine().shards().directory.groups();
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    const bool awaits_vote =
        !node_.view().active() && !is_learner(*replicas.front()) && is_learner(*replicas[i]);
    if (!groups_[i].needed || (groups_[i].close && !awaits_vote)) continue;
    const std::string group = "group " + std::to_string(replicas[i]->group().value) + ": ";
    return (replicas.size() > 1 ? group : "") +
           (groups_[i].close ? "this node has no vote yet"
                             : lack_of(*replicas[i], node_.is_damaged(replicas[i]->group())));
  }
  const bool was_ready = why_not_.empty();
  return was_ready || replicas.size() >= founded ? "" : "this node is starting its groups";
}

}  // namespace synchrodb
