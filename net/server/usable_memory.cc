#include "net/server/usable_memory.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <sstream>
#include <string>

namespace synchrodb::net {
namespace {

// A file that is missing, or that says "max", sets no limit.
std::size_t memory_limit_in(const std::filesystem::path& file) {
  std::size_t bytes = 0;
  return std::ifstream(file) >> bytes ? bytes : SIZE_MAX;
}

std::size_t least_limit_along(std::filesystem::path folder, const std::filesystem::path& group,
                              const char* file) {
  std::size_t least = memory_limit_in(folder / file);
  for (const std::filesystem::path& part : group.relative_path()) {
    folder /= part;
    least = std::min(least, memory_limit_in(folder / file));
  }
  return least;
}

}  // namespace

// A line is "0::PATH" in version 2 of control groups, and "NUMBER:memory:PATH" in version 1.
std::size_t control_group_memory_limit(std::string_view membership,
                                       const std::filesystem::path& root) {
  constexpr std::string_view kVersion2 = "0::";
  constexpr std::string_view kVersion1 = ":memory:";
  std::size_t least = SIZE_MAX;
  std::istringstream lines{std::string(membership)};
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(kVersion2)) {
      least = std::min(least, least_limit_along(root, line.substr(kVersion2.size()), "memory.max"));
    } else if (const std::size_t at = line.find(kVersion1); at != std::string::npos) {
      least = std::min(least, least_limit_along(root / "memory", line.substr(at + kVersion1.size()),
                                                "memory.limit_in_bytes"));
    }
  }
  return least;
}

std::size_t usable_memory_bytes() {
  std::size_t least = static_cast<std::size_t>(sysconf(_SC_PHYS_PAGES)) *
                      static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA}) {
    rlimit limit{};
    if (getrlimit(resource, &limit) == 0) least = std::min<std::size_t>(least, limit.rlim_cur);
  }
  std::ostringstream membership;
  membership << std::ifstream("/proc/self/cgroup").rdbuf();
  return std::min(least, control_group_memory_limit(membership.str(), "/sys/fs/cgroup"));
}

}  // namespace synchrodb::net
