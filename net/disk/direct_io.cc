#include "net/disk/direct_io.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <boost/align/is_aligned.hpp>
#include <cerrno>
#include <memory>

#include "engine/storage/format.h"
#include "net/disk/posix_file.h"

namespace synchrodb::net {
namespace {

int write_from_aligned_memory(int fd, std::uint64_t offset, std::string_view bytes) {
  if (bytes.size() <= kBulkPiece && boost::alignment::is_aligned(bytes.data(), kMemoryAlignment)) {
    return write_fully(fd, offset, bytes);
  }
  const std::size_t most = std::min(bytes.size(), kBulkPiece);
  std::size_t room = most + kMemoryAlignment;
  const auto memory = std::make_unique_for_overwrite<char[]>(room);
  void* begin = memory.get();
  auto* const aligned = static_cast<char*>(std::align(kMemoryAlignment, most, begin, room));
  for (std::size_t at = 0; at < bytes.size(); at += most) {
    const std::size_t copied = bytes.copy(aligned, most, at);
    if (const int error = write_fully(fd, offset + at, {aligned, copied})) return error;
  }
  return 0;
}

// EINVAL: the kernel refuses direct I/O, or this alignment.
int write_with_o_direct(int fd, std::uint64_t offset, std::string_view bytes) {
  const int flags = ::fcntl(fd, F_GETFL);
  if (flags < 0 || ::fcntl(fd, F_SETFL, flags | O_DIRECT) != 0) return errno;
  const int error = write_from_aligned_memory(fd, offset, bytes);
  return ::fcntl(fd, F_SETFL, flags) == 0 ? error : errno;
}

}  // namespace

bool takes_direct_sectors(int fd) {
  struct statx status {};
  return ::statx(fd, "", AT_EMPTY_PATH, STATX_DIOALIGN, &status) == 0 &&
         (status.stx_mask & STATX_DIOALIGN) != 0 && status.stx_dio_offset_align != 0 &&
         status.stx_dio_offset_align <= storage::kSector;
}

int write_directly(int fd, std::uint64_t offset, std::string_view bytes) {
  if (offset % storage::kSector == 0 && bytes.size() % storage::kSector == 0) {
    const int error = write_with_o_direct(fd, offset, bytes);
    if (error != EINVAL) return error;
  }
  return write_in_bulk(fd, offset, bytes);
}

}  // namespace synchrodb::net
