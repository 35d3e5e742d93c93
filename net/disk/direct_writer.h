// Writes that bypass the page cache (O_DIRECT). For a large batch that is synced at once, most of
// the kernel's work is to allocate pages, and to free them again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace synchrodb::net {

// Whether the kernel says that single sectors of this file can be written directly. Some file
// systems accept O_DIRECT and then use the cache after all; they do not say so. Blocks.
bool takes_direct_sectors(int fd);

// For one file, on the one thread that makes its system calls.
class DirectWriter {
 public:
  static constexpr std::size_t kSector = 512;

  // As write_in_bulk, to which it falls back unless the bytes are whole sectors and the kernel
  // accepts them. They are durable only after a sync. Blocks; returns an errno.
  int write(int fd, std::uint64_t offset, std::string_view bytes);

 private:
  bool refused_ = false;
};

}  // namespace synchrodb::net
