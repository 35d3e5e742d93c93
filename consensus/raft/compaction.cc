// Which entries leave memory once a snapshot stands for them: thesis 5.1.
//
// A short tail always stays. A leader also keeps what members lack that answer, or did a short time
// ago: otherwise a follower that takes longer to catch up than the leader to make its next snapshot
// would begin again for ever. Protocol::limit_log bounds what that costs.
#include <algorithm>

#include "consensus/defects.h"
#include "consensus/raft/raft.h"

namespace synchrodb {

void Raft::on_snapshot_taken(const SnapshotMeta& meta) {
  if (meta.index <= snapshot_.index || meta.index > released_ || restore_) return;
  SYNCHRODB_ASSERT(log_.term_at(meta.index) == meta.term, "a snapshot is of this very log");
  snapshot_ = meta;
  compaction_goal_ = std::max(compaction_goal_, tail_before(meta.index));
}

// The entry before those that stay behind a snapshot at `index`.
Index Raft::tail_before(Index index) const {
  Index before = index;
  std::size_t bytes = 0;
  for (std::size_t n = 0; n < options_.compaction_tail && log_.has(before); ++n) {
    bytes += log_.at(before)->size();
    if (n > 0 && bytes > options_.compaction_tail_bytes) break;
    before = before.previous();
  }
  return before;
}

// Entries up to here may leave now.
Index Raft::compaction_target(const Now& now) const {
  Index target = compaction_goal_;
  const role::Leader* leader = leader_state();
  if (target <= log_.base() || leader == nullptr || log_.bytes() > log_limit_) return target;
  if (defect(Defect::kCatchUpCompactedAway)) return target;
  const Duration patience = std::max(options_.short_absence, options_.election_timeout);
  for (const Progress& peer : leader->peers) {
    if (now.mono - peer.heard >= patience) continue;
    const bool by_snapshot = peer.state == Progress::State::kSnapshot;
    target = std::min(target, by_snapshot ? peer.snapshot : peer.match);
  }
  return target;
}

// A step towards the target, at most: to free all that a large snapshot stands for takes as long as
// several heartbeats.
void Raft::compact_log(const Now& now) {
  const Index target = compaction_target(now);
  if (log_.base() >= target) return;
  log_.compact_to(std::min(target, Index{log_.base().value + options_.compaction_step}));
  configurations_.compact_to(log_.base());
  trace(TraceKind::kCompacted, log_.base());
}

}  // namespace synchrodb
