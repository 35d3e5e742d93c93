#include "consensus/snapshot_reassembly.h"

#include <utility>

#include "consensus/assert.h"

namespace synchrodb {

SnapshotReassembly::SnapshotReassembly(const SnapshotChunk& first, std::size_t window)
    : meta_(first.meta),
      total_(first.total),
      window_(window),
      next_(first.data->size()),
      ready_{{first.data, *first.data}} {
  SYNCHRODB_ASSERT(first.offset == 0, "a snapshot begins with its first chunk");
}

void SnapshotReassembly::add(const SnapshotChunk& chunk) {
  const std::size_t size = chunk.data->size();
  if (chunk.offset > next_) {
    const bool fits = size > 0 && early_bytes_ + size <= window_;
    if (fits && early_.try_emplace(chunk.offset, chunk.data).second) early_bytes_ += size;
    return;
  }
  extend(chunk.offset, chunk.data);
  while (!early_.empty() && early_.begin()->first <= next_) {
    const auto first = early_.extract(early_.begin());
    early_bytes_ -= first.mapped()->size();
    extend(first.key(), first.mapped());
  }
}

// Chunks overlap where a second leader cuts the same snapshot elsewhere.
void SnapshotReassembly::extend(std::uint64_t offset, const Bytes& data) {
  const std::uint64_t end = offset + data->size();
  if (end <= next_) return;
  ready_.push_back({data, std::string_view(*data).substr(next_ - offset)});
  next_ = end;
}

std::optional<SnapshotPiece> SnapshotReassembly::take_piece() {
  if (ready_.empty()) return std::nullopt;
  SnapshotPiece piece{meta_, taken_, total_, ready_.front().owner};
  if (ready_.size() > 1 || ready_.front().bytes.size() < piece.data->size()) {
    std::string joined;
    joined.reserve(next_ - taken_);
    for (const Part& part : ready_) joined += part.bytes;
    piece.data = std::make_shared<const std::string>(std::move(joined));
  }
  ready_.clear();
  taken_ = next_;
  return piece;
}

}  // namespace synchrodb
