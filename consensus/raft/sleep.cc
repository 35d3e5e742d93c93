// Idle groups sleep: no heartbeats, no timers. Whoever drives the group watches the other nodes in
// its place, for all groups at once (CockroachDB's quiescence, TiKV's hibernation).
//
// Sleep only postpones timeouts, so safety never depends on it. It renews no lease and confirms no
// read: a read wakes the leader like any other input.
#include <algorithm>
#include <utility>

#include "consensus/quorum.h"
#include "consensus/raft/raft.h"

namespace synchrodb {

bool Raft::sleep_as_leader(std::span<const NodeId> present) {
  auto* leader = std::get_if<role::Leader>(&role_);
  if (leader == nullptr || commit_ != log_.last() || leader->transfer || leader->round_wanted ||
      !leader->reads.empty() || !leader->early_reads.empty()) {
    return false;
  }
  const auto is_present = [&](NodeId node) {
    return node == self_ || std::ranges::count(present, node) > 0;
  };
  const auto needs_leader = [&](const Progress& peer) {
    return peer.departing || (is_present(peer.node) && !is_level(*leader, peer));
  };
  if (!quorums().commits(is_present) || std::ranges::any_of(leader->peers, needs_leader)) {
    return false;
  }
  for (Progress& peer : leader->peers) peer.active = is_present(peer.node);
  asleep_ = true;
  return true;
}

// It has the whole log, and knows that all of it is committed.
bool Raft::is_level(const role::Leader& leader, const Progress& peer) const {
  return peer.match == log_.last() && peer.level && peer.acked_round > leader.level_after_round;
}

// Random timeouts would not do: among a thousand groups some draw late, and some split their votes.
bool Raft::sleep_as_follower(Instant heard, std::uint64_t turn) {
  if (!std::holds_alternative<role::Follower>(role_) || !leader_ || recovering()) return false;
  const auto [place, rivals] = succession(turn);
  const Duration step = options_.election_spread.value_or(options_.election_timeout) / rivals;
  heard_leader_ = std::max(heard, heard_leader_.value_or(heard));
  // Even the first waits a little: the others may have heard the leader a moment later.
  election_deadline_ = *heard_leader_ + options_.election_timeout + step * place + step / 16;
  asleep_ = true;
  return true;
}

void Raft::wake(const Now& now) {
  if (!std::exchange(asleep_, false)) return;
  auto* leader = std::get_if<role::Leader>(&role_);
  if (leader == nullptr) {
    election_deadline_ = std::max(election_deadline_, now.mono);
    return;
  }
  leader->next_heartbeat = leader->check_quorum_at = now.mono;
  for (Progress& peer : leader->peers) {
    if (peer.active) peer.heard = now.mono;  // the driver has vouched for it until now
  }
  leader->level_after_round = leader->round;  // a follower may have restarted
}

// Over a long way, answers to the last heartbeats are always on their way.
bool Raft::disturbs_sleep(NodeId from, const Message& message) const {
  const role::Leader* leader = leader_state();
  const auto* reply = std::get_if<AppendReply>(&message);
  if (leader == nullptr || reply == nullptr) return true;
  const Progress* peer = leader->find(from);
  return peer == nullptr || !is_level(*leader, *peer) || !reply->success || reply->term != term() ||
         reply->index != log_.last() || (reply->recovery != 0 && reply->recovery != peer->recovery);
}

}  // namespace synchrodb
