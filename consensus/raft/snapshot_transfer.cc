// Snapshots on their way to a follower that needs what has been compacted away: thesis 5.1.
//
// The receiver says what it wants next, so losses, repetitions and restarts on either side resume
// where they must. The pieces in flight are a window as in TCP: it begins with one, doubles with
// each round trip up to what both sides allow, and begins anew after a loss.
#include <algorithm>

#include "consensus/defects.h"
#include "consensus/raft/raft.h"

namespace synchrodb {

void Raft::send_snapshot(const Now& now, role::Leader& leader, Progress& peer) {
  // A newer snapshot takes its place only if the log no longer leads on from it.
  if (peer.snapshot < log_.base()) peer.await_snapshot(snapshot_.index);
  if (now.mono >= peer.snapshot_retry) {
    peer.resume_snapshot(peer.snapshot_offset);
    peer.snapshot_retry = now.mono + options_.election_timeout / 2;
  }
  const std::uint64_t piece = options_.snapshot_chunk_bytes;
  const std::uint64_t end = peer.snapshot_offset + std::max(peer.snapshot_window, piece);
  for (; peer.snapshot_sent + piece <= end; peer.snapshot_sent += piece) {
    out_.snapshots.push_back(
        {peer.node, term(), peer.snapshot, peer.snapshot_sent, piece, leader.round});
  }
}

void Raft::on_piece_wanted(const Now& now, Progress& peer, const SnapshotReply& reply) const {
  if (peer.state != Progress::State::kSnapshot || reply.index < peer.snapshot) return;
  if (reply.index > peer.snapshot) peer.await_snapshot(reply.index);
  if (reply.next_offset < peer.snapshot_offset) {
    // Amid a window, such a reply was overtaken, unless the receiver has begun anew.
    if (reply.next_offset == 0 || peer.snapshot_window == 0)
      peer.resume_snapshot(reply.next_offset);
    return;
  }
  if (reply.next_offset == peer.snapshot_offset) return;
  const std::uint64_t piece = options_.snapshot_chunk_bytes;
  const std::uint64_t window = std::max(peer.snapshot_window, piece);
  const std::uint64_t grown =
      window + std::clamp(reply.next_offset - peer.snapshot_offset, piece, window);
  peer.snapshot_window = std::min<std::uint64_t>(
      {grown, reply.window, options_.max_inflight_bytes, options_.max_inflight_messages * piece});
  if (defect(Defect::kSnapshotPieceByPiece)) peer.snapshot_window = 0;
  peer.snapshot_offset = reply.next_offset;
  peer.snapshot_sent = std::max(peer.snapshot_sent, reply.next_offset);
  // Heartbeats wait in the same queue as the pieces, behind those of other groups too.
  const Duration election = options_.election_timeout;
  peer.snapshot_retry =
      now.mono + std::clamp(peer.round_trip.expected(now.mono) * 2, election / 2, election * 4);
}

void Raft::on_message(const Now& now, NodeId from, const SnapshotReply& reply) {
  auto* leader = std::get_if<role::Leader>(&role_);
  Progress* peer = leader ? leader->find(from) : nullptr;
  if (!peer || reply.round < peer->fresh_round) return;
  peer->hear(now.mono);
  if (reply.round <= leader->round && peer->answer(reply.round, now.mono)) {
    answer_round(now, *leader);
  }
  switch (reply.status) {
    case SnapshotReply::Status::kInstalled: {
      if (reply.index > commit_) return;  // nothing above is in any snapshot of this leader
      const bool news = peer->advance(reply.index);
      if (peer->state == Progress::State::kSnapshot) {
        if (may_follow_log(*peer)) {
          peer->replicate();
        } else {
          peer->await_snapshot(snapshot_.index);
        }
      }
      if (news) after_progress(now, *leader, *peer);
      return;
    }
    case SnapshotReply::Status::kWant:
      return on_piece_wanted(now, *peer, reply);
    case SnapshotReply::Status::kRejected:
      if (peer->state == Progress::State::kSnapshot) peer->resume_snapshot(0);
      return;
  }
}

void Raft::reply_snapshot(NodeId to, Index index, SnapshotReply::Status status,
                          std::uint64_t next_offset, std::uint64_t round) {
  SnapshotReply reply;
  reply.term = term();
  reply.index = index;
  reply.status = status;
  reply.next_offset = next_offset;
  reply.round = round;
  if (status == SnapshotReply::Status::kWant) reply.window = options_.max_inflight_bytes;
  const bool promises = status == SnapshotReply::Status::kInstalled;
  send_when_durable(to, promises ? std::min(index, log_.last()) : Index{}, reply);
}

void Raft::on_message(const Now& now, NodeId from, const SnapshotChunk& chunk) {
  if (std::holds_alternative<role::Leader>(role_)) return;
  heard_from_leader(now, from);
  leader_commit_ = std::max(leader_commit_, chunk.meta.index);
  using Status = SnapshotReply::Status;
  const bool old = chunk.meta.index <= commit_;
  if (old && !defect(Defect::kOlderSnapshotOverwritesLog)) {
    // All of it is here already.
    return reply_snapshot(from, chunk.meta.index, Status::kInstalled, 0, chunk.round);
  }
  // What is staged completely must not be disturbed before it is judged, and installed.
  if (install_ || (staging_ && staging_->chunks.complete())) return;
  if (!staging_ || !staging_->chunks.owns(chunk)) {
    if (chunk.offset != 0) {
      return reply_snapshot(from, chunk.meta.index, Status::kWant, 0, chunk.round);
    }
    staging_ = Staging{SnapshotInbox(chunk, options_.max_inflight_bytes)};
  }
  staging_->term = term();
  staging_->round = chunk.round;
  staging_->chunks.add(chunk);
  if (!staging_->chunks.has_next()) {
    reply_snapshot(from, chunk.meta.index, Status::kWant, staging_->chunks.next(), chunk.round);
  }
}

// One a batch. The next is asked for only now, so that the sender's window is the inbox's bound.
std::optional<SnapshotPiece> Raft::take_piece() {
  std::optional<SnapshotPiece> piece = staging_ ? staging_->chunks.take_piece() : std::nullopt;
  if (piece && !staging_->chunks.complete() && leader_ && staging_->term == term()) {
    reply_snapshot(leader_, piece->meta.index, SnapshotReply::Status::kWant,
                   staging_->chunks.next(), staging_->round);
  }
  return piece;
}

void Raft::on_snapshot_staged(const Now&, const SnapshotMeta& meta, bool intact) {
  if (!staging_ || !staging_->chunks.complete() || staging_->chunks.meta() != meta) return;
  const std::uint64_t round = staging_->term == term() ? staging_->round : 0;
  staging_.reset();
  if (std::holds_alternative<role::Leader>(role_)) return;
  using Status = SnapshotReply::Status;
  if (!intact) {
    if (leader_) reply_snapshot(leader_, meta.index, Status::kWant, 0, round);
    return;
  }
  if (meta.index > commit_ && log_.term_at(meta.index) == meta.term) {
    // The log holds all of it: what the snapshot adds is the news that it is committed.
    commit_to(meta.index);
  } else if (meta.index > commit_ || defect(Defect::kOlderSnapshotOverwritesLog)) {
    install_snapshot(meta);
  }
  if (recovering() && log_.term_at(meta.index) == meta.term) finish_recovery_if_whole(meta.index);
  if (leader_) reply_snapshot(leader_, meta.index, Status::kInstalled, 0, round);
}

// The log is another one from here on: nothing of the old may stay under or behind the
// snapshot.
void Raft::install_snapshot(const SnapshotMeta& meta) {
  snapshot_ = meta;
  install_ = meta;
  restore_ = meta;
  log_.reset(meta.index, meta.term);
  compaction_goal_ = {};
  configurations_.reset(meta.configuration_index, meta.configuration);
  for (Unfinished& batch : unfinished_) batch.last = {};
  durable_ = {};
  handed_ = released_ = meta.index;
  trace(TraceKind::kSnapshotInstalled, meta.index, leader_);
  trace(TraceKind::kConfiguration, meta.configuration_index, {},
        meta.configuration.joint() ? 1 : 0);
  commit_to(meta.index);
}

}  // namespace synchrodb
