#include "sim/systems/programs/supervisor/threads/code_memory.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

namespace synchrodb::supervisor {

bool is_same_code(std::string_view one, std::string_view other) {
  return std::ranges::equal(one, other, [](char left, char right) {
    return left == right || left == kInt3 || right == kInt3;
  });
}

CodeMemory::CodeMemory(pid_t thread)
    : file_(::open(("/proc/" + std::to_string(thread) + "/mem").c_str(), O_RDWR | O_CLOEXEC)) {}

std::string CodeMemory::read(std::uint64_t address, std::size_t size) const {
  std::string bytes(size, '\0');
  const long got = ::pread(file_.get(), bytes.data(), size, static_cast<off_t>(address));
  bytes.resize(static_cast<std::size_t>(std::max(got, 0L)));
  return bytes;
}

void CodeMemory::write(std::uint64_t address, std::string_view bytes) const {
  [[maybe_unused]] const long written =
      ::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(address));
}

}  // namespace synchrodb::supervisor
