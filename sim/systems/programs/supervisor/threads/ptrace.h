// All requests of ptrace go through here, so that no failure is taken for a result.
#pragma once

#include <sys/ptrace.h>
#include <sys/types.h>

#include <cstddef>
#include <cstdint>

namespace synchrodb::supervisor {

// A number or a pointer, as the kernel takes either.
struct PtraceWord {
  // NOLINTBEGIN(google-explicit-constructor): callers pass either, as they do to ptrace.
  PtraceWord(std::uint64_t number) : value(number) {}
  PtraceWord(const void* pointer) : value(reinterpret_cast<std::uint64_t>(pointer)) {}
  // NOLINTEND(google-explicit-constructor)
  PtraceWord() = default;

  std::uint64_t value = 0;
};

// False: the thread has got SIGKILL, and the next wait for it reports its death. Any other failure
// throws std::system_error.
bool ptrace_unless_dying(__ptrace_request request, pid_t thread, PtraceWord address = {},
                         PtraceWord data = {});

// Reads from a thread that the supervisor has not killed. Throws GaveUp if somebody else has.
void ptrace_read(__ptrace_request request, pid_t thread, PtraceWord address, void* value);

template <class Value>
Value ptrace_get(__ptrace_request request, pid_t thread, PtraceWord address = {}) {
  Value value{};
  ptrace_read(request, thread, address, &value);
  return value;
}

// The eight bytes of code at an address. Those beyond the end of its mapping are zero.
std::uint64_t code_at(pid_t thread, std::uint64_t address);

}  // namespace synchrodb::supervisor
