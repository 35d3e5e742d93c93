// Protocol-aware recovery of a damaged log (after Alagappan et al., FAST 2018).
//
// A node that lost entries which it may have acknowledged still keeps the promise behind its
// acknowledgements: until its log is whole again it does not campaign, and votes only for
// candidates whose log reaches at least the last entry that it may have lost (the bound), for such
// a log holds every committed entry that it helped to commit (the argument of thesis 3.6.3, with
// the bound in the place of the voter's log). Its log is whole once it agrees with a leader up to
// the bound, and is durable that far. The bound is part of the hard state: a restart amid the
// recovery does not forget it.
//
// The leader believes that such a node has more than it has. The node marks its replies with a
// nonce; the leader, on first seeing it, forgets `match`, the only case in which `match` falls, and
// from then on ignores replies to rounds that it began before, which may stem from before the
// damage. It answers with its last index: nothing above can have been acknowledged in this term,
// which bounds a loss whose extent was unknown.
//
// A disk that was rolled back to an older copy shows no damage. But each request names what its
// receiver has acknowledged, so the node finds out, as long as that leader leads.
//
// A node with a volatile log marks all its replies so: it cannot know whether it has lost one.
#include <algorithm>

#include "consensus/defects.h"
#include "consensus/raft/raft.h"

namespace synchrodb {

void Raft::start_recovery(const StorageFault& fault) {
  Term lost_term = fault.lost_term;
  Index lost_index = fault.lost_index;
  if (!lost_term) {  // anything up to now
    lost_term = hard_state_.term;
    lost_index = {};
  }
  if (!lost_term) return;  // nothing was ever acknowledged
  if (raise_recovery_bound(lost_term, lost_index)) trace(TraceKind::kRecoveryStarted, log_.last());
}

bool Raft::raise_recovery_bound(Term term, Index index) {
  const auto key = [](Term t, Index i) { return std::pair(t, i ? i.value : ~std::uint64_t{0}); };
  if (recovering() &&
      key(hard_state_.recovery_term, hard_state_.recovery_index) >= key(term, index))
    return false;
  hard_state_.recovery_term = term;
  hard_state_.recovery_index = index;
  return true;
}

// A dropped replica is a log that is lost whole. If it voted freely, a member that has missed its
// own removal could revive an old configuration with it (cockroach#768). So term and vote stay, and
// the bound rises to the committed entry. A node that is added again mends its log as after damage.
bool Raft::drop(const Now& now, Term term, Index index) {
  const bool beyond = std::pair(log_.last_term(), log_.last()) > std::pair(term, index);
  const bool writing = !unfinished_.empty() || !pending_.empty() || handed_ != log_.last() ||
                       restore_ || (staging_ && staging_->chunks.complete());
  if (leader_state() != nullptr || writing || options_.volatile_log) return false;
  if (beyond && !defect(Defect::kDropOnOldAnswer)) return false;
  wake(now);
  become_follower(now, std::max(term, hard_state_.term), {});
  if (!defect(Defect::kDropForgetsBound)) raise_recovery_bound(term, index);
  if (defect(Defect::kDropForgetsVote)) {
    hard_state_.term = {};
    hard_state_.voted_for = {};
  }
  draw_recovery_nonce();
  forget_log();
  trace(TraceKind::kDropped, index);
  return true;
}

void Raft::forget_log() {
  log_ = Log();
  configurations_.reset({}, initial_);
  snapshot_ = {};
  staging_.reset();
  base_ = compaction_goal_ = commit_ = leader_commit_ = applied_ = released_ = {};
  handed_ = durable_ = repaired_ = {};
  dropped_ = true;
}

void Raft::draw_recovery_nonce() {
  do {
    recovery_nonce_ = random_.next();
  } while (recovery_nonce_ == 0);
}

// What was acknowledged in this term stays in the log, so no request, however late, names more than
// is there. More may have been acknowledged than the leader has heard: the extent is unknown.
void Raft::detect_rollback(NodeId leader, const AppendRequest& request) {
  const bool differs = request.prev_index <= request.acknowledged && log_.has(request.prev_index) &&
                       log_.term_at(request.prev_index) != request.prev_term;
  if (request.acknowledged <= log_.last() && !differs) return;
  const bool known = hard_state_.recovery_index ? hard_state_.recovery_index >= request.acknowledged
                                                : hard_state_.recovery_term == term();
  if (known || options_.volatile_log || defect(Defect::kRollbackUnnoticed)) return;
  trace(TraceKind::kRollbackDetected, request.acknowledged, leader);
  start_recovery({log_.last(), term(), Index{}});
  draw_recovery_nonce();
  // Its vote in this term may be lost too, and must not go to another candidate.
  if (!hard_state_.voted_for) hard_state_.voted_for = leader;
}

// For AppendReply::recovery.
std::uint64_t Raft::incarnation() const {
  return recovering() || options_.volatile_log ? recovery_nonce_ : 0;
}

bool Raft::reaches_recovery_bound(Term last_term, Index last) const {
  if (last_term != hard_state_.recovery_term) return last_term > hard_state_.recovery_term;
  return hard_state_.recovery_index && last >= hard_state_.recovery_index;
}

void Raft::narrow_recovery_bound(const AppendRequest& request) {
  if (!recovering() || request.recovery != recovery_nonce_) return;
  if (hard_state_.recovery_term != term()) return;
  if (hard_state_.recovery_index && hard_state_.recovery_index <= request.recovery_bound) return;
  hard_state_.recovery_index = std::max(request.recovery_bound, Index{1});
}

// Only durable entries count: storage writes the hard state before the entries of the same batch,
// and a crash between the two must not leave a short log without its bound.
void Raft::finish_recovery_if_whole(Index verified) {
  repaired_ = std::max(repaired_, verified);
  verified = std::min(repaired_, durable_);
  const std::optional<Term> verified_term = log_.term_at(verified);
  if (!verified_term || !reaches_recovery_bound(*verified_term, verified)) return;
  hard_state_.recovery_term = {};
  hard_state_.recovery_index = {};
  trace(TraceKind::kRecoveryFinished, verified);
}

bool Raft::accept_incarnation(role::Leader& leader, Progress& peer, const AppendReply& reply) {
  if (reply.recovery != 0 && reply.recovery == peer.recovery) return true;
  if (reply.round < peer.fresh_round) return false;
  // Among volatile logs, a peer that stops sending a nonce has restarted with an older release.
  if (reply.recovery != 0 || (options_.volatile_log && peer.recovery != 0)) {
    if (!defect(Defect::kLostAcksTrusted)) peer.match = {};
    peer.probe_from(log_.last().next());
    peer.recovery_bound = log_.last();
    peer.fresh_round = leader.round + 1;
    leader.round_wanted = true;
  }
  peer.recovery = reply.recovery;
  return true;
}

// Entries that storage can no longer read are still here, in memory: they are written again. Should
// the node crash before that, recovery starts from what storage then reports.
void Raft::on_storage_fault(const Now& now, const StorageFault& fault) {
  wake(now);
  const Index intact = std::max(fault.intact, log_.base());
  if (intact >= log_.last()) return;
  handed_ = std::min(handed_, intact);
  durable_ = std::min(durable_, intact);
  for (Unfinished& batch : unfinished_) batch.last = std::min(batch.last, intact);
}

}  // namespace synchrodb
