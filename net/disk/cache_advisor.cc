#include "net/disk/cache_advisor.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

namespace synchrodb::net {

void CacheAdvice::give(int fd) const {
  // The kernel reads no more for one call than the device takes at once, which may be this little.
  constexpr std::uint64_t kReadAtOnce = std::uint64_t{128} << 10;
  if (drop.size() > 0) {  // 0 would mean all the rest of the file
    ::posix_fadvise(fd, static_cast<off_t>(drop.begin), static_cast<off_t>(drop.size()),
                    POSIX_FADV_DONTNEED);
  }
  for (std::uint64_t at = read.begin; at < read.end; at += kReadAtOnce) {
    ::posix_fadvise(fd, static_cast<off_t>(at), kReadAtOnce, POSIX_FADV_WILLNEED);
  }
}

// The filler ahead of a log is large, too, but follows its batch before the sync.
bool CacheAdvisor::is_large_batch(std::uint64_t bytes) const {
  return bytes >= kBulkBytes && unsynced_.size() == 0;
}

bool CacheAdvisor::bypasses_cache(std::uint64_t offset, std::uint64_t bytes) const {
  if (is_large_batch(bytes)) return offset < run_ends_;
  return in_run_ && unsynced_.size() == 0 && offset + bytes <= run_ends_;
}

void CacheAdvisor::note_write(std::uint64_t offset, std::uint64_t bytes) {
  if (is_large_batch(bytes)) {
    in_run_ = offset < run_ends_;
    run_ends_ = offset + bytes + kMaxBetweenBulk;
  }
  unsynced_.begin = unsynced_.size() == 0 ? offset : std::min(unsynced_.begin, offset);
  unsynced_.end = std::max(unsynced_.end, offset + bytes);
}

CacheAdvice CacheAdvisor::after_sync() {
  const FileRange written = std::exchange(unsynced_, {});
  if (written.size() == 0) return {};
  const FileRange before = std::exchange(synced_last_, written);
  if (new_file_) return {.drop = drop_behind(before, written), .read = {}};
  return {.drop = {}, .read = read_ahead(written)};
}

FileRange CacheAdvisor::drop_behind(FileRange before, FileRange written) {
  // A large write that is overwritten next was the filler ahead of a log of small batches.
  if (before.size() < kBulkBytes || written.begin < before.end) return {};
  if (before.begin > cached_bulk_.end + kBulkBytes) cached_bulk_.begin = before.begin;
  cached_bulk_.end = before.end;
  const std::uint64_t below = before.begin / kStep * kStep;
  if (below <= cached_bulk_.begin) return {};
  return {std::exchange(cached_bulk_.begin, below), below};
}

// To overwrite part of a page that is not cached, the kernel reads it first, and the sync waits.
// Within a run of large batches that is cheaper than reading what the next one overwrites.
FileRange CacheAdvisor::read_ahead(FileRange written) {
  if (written.size() >= kBulkBytes || written.end < run_ends_) return {};
  if (written.end + kStep / 2 <= read_below_) return {};
  const std::uint64_t from = std::max(read_below_, written.end);
  read_below_ = from + kStep;
  return {from, read_below_};
}

}  // namespace synchrodb::net
