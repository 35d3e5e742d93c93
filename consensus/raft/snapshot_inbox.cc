#include "consensus/raft/snapshot_inbox.h"

namespace synchrodb {

void SnapshotInbox::add(const SnapshotChunk& chunk) {
  if (chunk.offset < next_) return;
  const bool fits = chunk.offset == next_ || bytes_ + chunk.data->size() <= window_;
  if (fits && chunks_.try_emplace(chunk.offset, chunk.data).second) bytes_ += chunk.data->size();
}

std::optional<SnapshotPiece> SnapshotInbox::take_piece() {
  if (!has_next()) return std::nullopt;
  SnapshotPiece piece{meta_, next_, total_, chunks_.at(next_)};
  next_ += piece.data->size();
  complete_ = next_ == total_;
  // More than this one goes where a second leader has cut the same snapshot elsewhere.
  while (!chunks_.empty() && (complete_ || chunks_.begin()->first < next_)) {
    bytes_ -= chunks_.begin()->second->size();
    chunks_.erase(chunks_.begin());
  }
  return piece;
}

}  // namespace synchrodb
