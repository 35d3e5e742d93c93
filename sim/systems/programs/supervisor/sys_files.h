// What programs find in /sys: the cores with their caches, one node of memory, and no huge pages.
#pragma once

#include <cstdint>
#include <string>

namespace synchrodb::supervisor {

// All cores, as a mask and as a list such as "0-1".
inline std::uint64_t mask_of_cores(int cores) {
  return (std::uint64_t{1} << cores) - 1;
}
std::string list_of_cores(int cores);

// Makes the folder /sys, and fills it.
void write_sys_files(int cores);

}  // namespace synchrodb::supervisor
