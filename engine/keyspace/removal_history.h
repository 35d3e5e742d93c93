// What WATCH needs to know of keys that are gone: the version with which they were written last.
//
// A watched key that was absent and is absent again has been written in between exactly if that
// version is newer than the WATCH. The history keeps no names. Keys share buckets by their hash,
// and each bucket has the highest version of its removed keys, so it takes 512 KiB at most. A
// transaction is aborted needlessly if another key of the bucket is both written and removed while
// it watches. Older keys that expire or are evicted meanwhile abort nothing.
//
// It is part of the replicated state from kWatchAbsentLevel on.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace synchrodb {

inline constexpr std::size_t kDatabases = 16;

class RemovalHistory {
 public:
  // In the next two, `version` is that of the key's last write.
  void note_written(std::size_t database, std::uint64_t version) {
    raise(kNewest + database, version);
  }
  void note_removed(std::size_t database, std::uint64_t key_hash, std::uint64_t version);
  void note_flushed(std::size_t database);
  // In the next three, `version` is that of the entry which is being applied. `gets_keys`: the
  // other database had some.
  void note_swapped(std::size_t database, bool gets_keys, std::uint64_t version);
  // Any key may have been written and removed up to now, for example in another group.
  void note_gap(std::uint64_t version);
  // Forgets everything, which leaves a gap.
  void restart(std::uint64_t version);

  // No removed key of this name was written later than this.
  std::uint64_t last_version(std::size_t database, std::uint64_t key_hash) const;
  std::uint64_t swaps(std::size_t database) const { return cell(kSwaps + database); }
  void copy_swaps(const RemovalHistory& other);

  std::uint64_t digest() const { return digest_; }
  // The encoding is `count { distance value }*`: the cells that are not 0, each with the number of
  // empty cells before it.
  std::string encode() const;
  // Fills an empty history. Returns false if the bytes are malformed.
  bool restore(std::string_view bytes);

 private:
  // The cells are the buckets, then three numbers for each database, then the end of the last gap.
  static constexpr std::size_t kBuckets = 65'536;
  static constexpr std::size_t kNewest = kBuckets;               // no key has a higher version
  static constexpr std::size_t kFlushes = kNewest + kDatabases;  // nor has any flushed key had
  static constexpr std::size_t kSwaps = kFlushes + kDatabases;
  static constexpr std::size_t kGap = kSwaps + kDatabases;
  static constexpr std::size_t kCells = kGap + 1;
  static constexpr std::size_t kCellsPerPage = 256;
  using Page = std::array<std::uint64_t, kCellsPerPage>;

  static std::size_t bucket_of(std::size_t database, std::uint64_t key_hash) {
    return (key_hash + database) % kBuckets;
  }
  std::uint64_t cell(std::size_t index) const {
    const std::unique_ptr<Page>& page = pages_[index / kCellsPerPage];
    return page != nullptr ? (*page)[index % kCellsPerPage] : 0;
  }
  void raise(std::size_t index, std::uint64_t value);

  std::array<std::unique_ptr<Page>, kCells / kCellsPerPage + 1> pages_;
  std::uint64_t digest_ = 0;
};

}  // namespace synchrodb
