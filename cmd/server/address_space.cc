#include "cmd/server/address_space.h"

#include <sys/mman.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <new>
#include <string>

#include "engine/scripting/interpreter_pool.h"
#include "engine/scripting/runtime/arena.h"

namespace synchrodb {
namespace {

// Beside the arena, a script may hold as much again outside of it, in buffers that double.
constexpr std::size_t kBytesBesideArena = 2 * Arena::kBytes;
// Arenas are never unmapped, so they leave most of a limit to the keys.
constexpr std::size_t kLimitPerArena = 8 * Arena::kBytes;

struct Limit {
  rlim_t bytes;
  const char* name;
};

Limit limit_on(int resource, const char* name) {
  rlimit limit{};
  return {getrlimit(resource, &limit) == 0 ? limit.rlim_cur : RLIM_INFINITY, name};
}

Limit tightest_limit() {
  const Limit space = limit_on(RLIMIT_AS, "address space (ulimit -v, systemd's LimitAS)");
  const Limit data = limit_on(RLIMIT_DATA, "data size (ulimit -d, systemd's LimitDATA)");
  return data.bytes < space.bytes ? data : space;
}

bool can_map(std::size_t bytes) {
  void* const mapping = mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  return mapping != MAP_FAILED && munmap(mapping, bytes) == 0;
}

std::string mebibytes(std::size_t bytes) {
  return std::to_string(bytes >> 20) + " MiB";
}

}  // namespace

void abort_if_scripts_lack_memory() {
  std::set_new_handler([] {
    if (!interpreter_pool::in_use()) throw std::bad_alloc();
    std::fputs(
        "synchrodb-server: out of memory during a script: raise the limit on the address space "
        "(ulimit -v and -d, systemd's LimitAS and LimitDATA)\n",
        stderr);
    std::abort();
  });
}

Result<> reserve_room_for_scripts() {
  const Limit limit = tightest_limit();
  const std::size_t most = std::max<std::size_t>(limit.bytes / kLimitPerArena, 1);
  if (interpreter_pool::reserve(most) && can_map(kBytesBesideArena)) return {};
  const std::string remedy =
      limit.bytes == RLIM_INFINITY
          ? "raise the kernel's commit limit (vm.overcommit_memory, vm.overcommit_ratio)"
          : "raise the limit on the " + std::string(limit.name) + ", which is " +
                mebibytes(limit.bytes);
  return Error{ErrorCode::kUnavailable,
               "Lua scripts need " + mebibytes(Arena::kBytes + kBytesBesideArena) +
                   " of address space beside the program and its keys: " + remedy};
}

}  // namespace synchrodb
