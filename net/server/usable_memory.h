// How much memory this process may take.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string_view>

namespace synchrodb::net {

// The least of the machine's memory, the limits of the process's control groups, and its limits on
// address space and data size.
std::size_t usable_memory_bytes();

// The least memory limit of the control groups that `membership` lists, as /proc/self/cgroup does,
// and of their ancestors. `root` is where they are mounted. SIZE_MAX: none has a limit.
std::size_t control_group_memory_limit(std::string_view membership,
                                       const std::filesystem::path& root);

}  // namespace synchrodb::net
