// A process's memory, with its code, which the process itself may not write to.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/systems/programs/supervisor/threads/system.h"

namespace synchrodb::supervisor {

// The instruction int3. It raises SIGTRAP, and leaves the thread one byte further.
inline constexpr char kInt3 = '\xcc';

// Whether two stretches of code are the same, except where one has a breakpoint.
bool is_same_code(std::string_view one, std::string_view other);

class CodeMemory {
 public:
  explicit CodeMemory(pid_t thread);

  // Gives fewer bytes where the memory ends.
  std::string read(std::uint64_t address, std::size_t size) const;
  // Does nothing where no memory is.
  void write(std::uint64_t address, std::string_view bytes) const;
  void write(std::uint64_t address, char byte) const { write(address, {&byte, 1}); }

 private:
  Fd file_;
};

}  // namespace synchrodb::supervisor
