// Puts the chunks of one snapshot in order: they arrive repeated and reordered, and storage takes
// them from the front.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/effects.h"

namespace synchrodb {

class SnapshotReassembly {
 public:
  // Chunks that come before their turn are kept, up to `window` bytes of them.
  SnapshotReassembly(const SnapshotChunk& first, std::size_t window);

  const SnapshotMeta& meta() const { return meta_; }
  bool owns(const SnapshotChunk& chunk) const {
    return chunk.meta == meta_ && chunk.total == total_;
  }
  // The first byte that is missing.
  std::uint64_t next() const { return next_; }
  bool complete() const { return next_ == total_; }

  // `chunk` is well formed, and of this snapshot.
  void add(const SnapshotChunk& chunk);
  // All that has become contiguous since the last call, as one piece.
  std::optional<SnapshotPiece> take_piece();

 private:
  using Bytes = std::shared_ptr<const std::string>;
  struct Part {
    Bytes owner;
    std::string_view bytes;
  };

  void extend(std::uint64_t offset, const Bytes& data);

  SnapshotMeta meta_;
  std::uint64_t total_;
  std::size_t window_;
  std::uint64_t taken_ = 0;
  std::uint64_t next_ = 0;
  std::vector<Part> ready_;  // from taken_ to next_
  std::map<std::uint64_t, Bytes> early_;
  std::size_t early_bytes_ = 0;
};

}  // namespace synchrodb
