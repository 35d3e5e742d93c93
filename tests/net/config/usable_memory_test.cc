// The memory limit that holds without `maxmemory`.
#include "net/server/usable_memory.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include "engine/server/host/default_memory_limit.h"

namespace synchrodb::net {
namespace {

TEST(UsableMemory, IsTheLeastLimitOfAControlGroupAndItsAncestors) {
  const std::filesystem::path root =
      std::filesystem::path(::testing::TempDir()) / ("cgroups" + std::to_string(getpid()));
  std::filesystem::create_directories(root / "slice/service");
  std::filesystem::create_directories(root / "memory");
  std::ofstream(root / "slice/memory.max") << "5000\n";
  std::ofstream(root / "slice/service/memory.max") << "max\n";
  std::ofstream(root / "memory/memory.limit_in_bytes") << "7000\n";
  EXPECT_EQ(control_group_memory_limit("0::/slice/service\n", root), 5000U);
  EXPECT_EQ(control_group_memory_limit("5:cpu:/slice\n4:memory:/docker/id\n", root), 7000U);
  EXPECT_EQ(control_group_memory_limit("0::/\n", root), SIZE_MAX);
  std::filesystem::remove_all(root);
}

TEST(UsableMemory, LeavesTheDataNoLessThanTheManualAdvises) {
  constexpr std::size_t kHalfGibibyte = std::size_t{512} << 20;
  EXPECT_EQ(default_memory_limit(0), 0U);
  for (std::size_t usable = kHalfGibibyte; usable < 200 * kHalfGibibyte; usable += usable / 7) {
    EXPECT_GE(default_memory_limit(usable), (usable - kHalfGibibyte) / 2) << usable;
    EXPECT_LE(default_memory_limit(usable), usable - usable / 4) << usable;
  }
}

}  // namespace
}  // namespace synchrodb::net
