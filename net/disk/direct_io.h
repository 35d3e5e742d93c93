// Writes that bypass the page cache (O_DIRECT). A large batch that is synced at once then costs the
// kernel no pages to allocate and free.
#pragma once

#include <boost/align/aligned_allocator.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace synchrodb::net {

// No device asks more of the memory that it reads.
inline constexpr std::size_t kMemoryAlignment = 4096;
// Bytes that write_directly need not copy.
using AlignedBytes = std::basic_string<char, std::char_traits<char>,
                                       boost::alignment::aligned_allocator<char, kMemoryAlignment>>;

// Whether the kernel says that single sectors of this file can be written directly. Some file
// systems accept O_DIRECT and then use the cache after all; they do not say so. Blocks.
bool takes_direct_sectors(int fd);

// As write_in_bulk, to which it falls back unless the bytes are whole sectors and the kernel
// accepts them. They are durable only after a sync. No other thread may use `fd` meanwhile.
int write_directly(int fd, std::uint64_t offset, std::string_view bytes);

}  // namespace synchrodb::net
