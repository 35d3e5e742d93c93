#include "sim/systems/programs/supervisor/threads/ptrace.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <format>

#include "sim/systems/programs/supervisor/threads/system.h"

namespace synchrodb::supervisor {

// The kernel's own call stores a word that it has read, where the C library's returns it.
bool ptrace_unless_dying(__ptrace_request request, pid_t thread, PtraceWord address,
                         PtraceWord data) {
  if (::syscall(SYS_ptrace, request, thread, address.value, data.value) == 0) return true;
  const int error = errno;
  if (error == ESRCH) return false;
  throw std::system_error(error, std::generic_category(),
                          std::format("ptrace request {:#x}", static_cast<unsigned>(request)));
}

void ptrace_read(__ptrace_request request, pid_t thread, PtraceWord address, void* value) {
  if (!ptrace_unless_dying(request, thread, address, value)) {
    throw GaveUp("was killed from outside the simulator");
  }
}

std::uint64_t code_at(pid_t thread, std::uint64_t address) {
  const auto aligned_word = [thread](std::uint64_t at) -> std::uint64_t {
    try {
      return ptrace_get<std::uint64_t>(PTRACE_PEEKTEXT, thread, at);
    } catch (const std::system_error& failure) {
      if (failure.code().value() != EIO && failure.code().value() != EFAULT) throw;
      return 0;
    }
  };
  constexpr std::uint64_t kWordBytes = sizeof(std::uint64_t);
  const std::uint64_t skipped = address % kWordBytes;
  const std::uint64_t first = aligned_word(address - skipped) >> 8 * skipped;
  if (skipped == 0) return first;
  return first | aligned_word(address - skipped + kWordBytes) << 8 * (kWordBytes - skipped);
}

}  // namespace synchrodb::supervisor
