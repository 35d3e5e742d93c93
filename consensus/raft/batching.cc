// Group commit: when a leader's new entries leave, for its own disk and for its followers together.
// A batch costs every node a sync and a message, far more than an entry does.
//
// Entries gather while the last batch is uncommitted. Clients that are answered together ask again
// together; left alone they settle into crowds that take turns, and each crowd pays for a batch. So
// after a commit the next batch waits for them, as long as entries keep coming.
//
// All waits scale with RaftOptions::append_linger. They only postpone, so safety depends on none.
#include <algorithm>

#include "consensus/defects.h"
#include "consensus/raft/raft.h"

namespace synchrodb {
namespace {

// For so many clients to be answered and to ask again.
Duration time_to_return(std::uint64_t entries, Duration linger) {
  constexpr std::uint64_t kEntriesPerLinger = 16;
  constexpr std::uint64_t kMaxLingers = 3;
  const auto counted = std::min(entries, kEntriesPerLinger * kMaxLingers);
  return linger * static_cast<std::int64_t>(counted) / std::int64_t{kEntriesPerLinger};
}

// Without an entry for so long, the clients are taken to have no more to write.
Duration lull_of(Duration linger) {
  return linger / 6;
}

}  // namespace

void Raft::add_to_batch(const Now& now, role::Leader& leader, const Entry& entry) const {
  role::Leader::Batch& batch = leader.batch;
  batch.bytes += entry.size();
  if (batch.lull != kNever) batch.lull = now.mono + lull_of(options_.append_linger);
}

// A probe takes along all that there is.
bool Raft::batch_is_due(const Now& now, const role::Leader& leader) const {
  const role::Leader::Batch& batch = leader.batch;
  const std::uint64_t entries = log_.last().value - batch.after.value;
  const bool full =
      entries >= options_.max_entries_per_message || batch.bytes >= options_.max_bytes_per_message;
  const bool has_company = batch.after <= commit_ && entries >= batch.company;
  const auto is_probed = [](const Progress& peer) {
    return peer.state == Progress::State::kProbe && !peer.paused;
  };
  return full || has_company || now.mono >= batch.due() ||
         std::ranges::any_of(leader.peers, is_probed);
}

// Over a long way the next batch leaves before this one is committed.
void Raft::close_batch(const Now& now, role::Leader& leader) const {
  const std::uint64_t entries = log_.last().value - leader.batch.after.value;
  if (entries == 0) return;
  const Duration linger = options_.append_linger;
  leader.batch = {.after = log_.last(),
                  .latest = now.mono + std::max(linger, time_to_return(entries, linger))};
}

void Raft::await_company(const Now& now, role::Leader& leader, Index committed_before) const {
  role::Leader::Batch& batch = leader.batch;
  if (commit_ < batch.after) return;
  batch.company = log_.last().value - committed_before.value;
  batch.latest = now.mono + time_to_return(batch.company, options_.append_linger);
  batch.lull = now.mono + lull_of(options_.append_linger);
  if (defect(Defect::kBatchTimerLost)) {
    batch.latest = now.mono + options_.heartbeat_interval;
    batch.lull = kNever;
  }
}

}  // namespace synchrodb
