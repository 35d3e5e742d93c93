// Keeps bulk writes out of the page cache. A snapshot, or the log of a move, is rarely read back,
// and each page that it keeps must first be found, zeroed and, in a virtual machine, mapped by the
// host. Advice changes what is cached, never what is stored.
#pragma once

#include <cstdint>

namespace synchrodb::net {

struct FileRange {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;

  std::uint64_t size() const { return end - begin; }
  bool operator==(const FileRange&) const = default;
};

struct CacheAdvice {
  FileRange drop;
  FileRange read;

  // Blocks. Failures are ignored.
  void give(int fd) const;
  bool operator==(const CacheAdvice&) const = default;
};

// For one file that is written from front to back.
class CacheAdvisor {
 public:
  // Written between two syncs.
  static constexpr std::uint64_t kBulkBytes = std::uint64_t{56} << 10;
  // Of small batches, within a run of large ones.
  static constexpr std::uint64_t kMaxBetweenBulk = std::uint64_t{16} << 10;
  // Advice is given once for so many bytes.
  static constexpr std::uint64_t kStep = std::uint64_t{1} << 20;

  // Only a new file's pages are dropped. A reused one, such as a segment of the log, does not make
  // the cache grow, and is overwritten again soon.
  explicit CacheAdvisor(bool new_file) : new_file_(new_file) {}

  // Whether the next write continues a run of large batches. A lone one stays in the cache, where
  // the small batches after it need the pages that it touches. Small batches within a run bypass
  // it, too: their first page would have to be read back from the device.
  bool bypasses_cache(std::uint64_t offset, std::uint64_t bytes) const;
  void note_write(std::uint64_t offset, std::uint64_t bytes);
  // The advice to give once the writes since the last call are synced.
  CacheAdvice after_sync();

 private:
  bool is_large_batch(std::uint64_t bytes) const;
  FileRange drop_behind(FileRange before, FileRange written);
  FileRange read_ahead(FileRange written);

  bool new_file_;
  FileRange unsynced_;
  FileRange synced_last_;
  FileRange cached_bulk_;  // bulk writes with little between them
  std::uint64_t read_below_ = 0;
  std::uint64_t run_ends_ = 0;  // unless another large batch begins before it
  bool in_run_ = false;         // the last large batch was not the first of its run
};

}  // namespace synchrodb::net
