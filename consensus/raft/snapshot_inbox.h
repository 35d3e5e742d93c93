// The chunks of one snapshot that have arrived, repeated and reordered as they may be, until
// storage takes them from the front.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "consensus/effects.h"

namespace synchrodb {

class SnapshotInbox {
 public:
  // Of the snapshot that `chunk` is of. It keeps up to `window` bytes beside the next chunk.
  SnapshotInbox(const SnapshotChunk& chunk, std::size_t window)
      : meta_(chunk.meta), total_(chunk.total), window_(window) {}

  const SnapshotMeta& meta() const { return meta_; }
  bool owns(const SnapshotChunk& chunk) const {
    return chunk.meta == meta_ && chunk.total == total_;
  }
  // The first byte that has not been taken.
  std::uint64_t next() const { return next_; }
  bool has_next() const { return chunks_.contains(next_); }
  bool complete() const { return complete_; }

  // `chunk` is well formed, and of this snapshot.
  void add(const SnapshotChunk& chunk);
  std::optional<SnapshotPiece> take_piece();

 private:
  SnapshotMeta meta_;
  std::uint64_t total_;
  std::size_t window_;
  std::uint64_t next_ = 0;
  bool complete_ = false;
  std::map<std::uint64_t, std::shared_ptr<const std::string>> chunks_;  // by offset
  std::size_t bytes_ = 0;
};

}  // namespace synchrodb
