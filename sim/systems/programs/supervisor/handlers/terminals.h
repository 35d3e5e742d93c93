// Reading and writing pseudo-terminals, which are the kernel's own.
//
// The kernel passes their bytes on a moment after a write, in real time. It does so at once for
// whoever finds nothing to read, so the supervisor polls after each write and reads until then.
#pragma once

#include <vector>

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

struct Machine;

bool is_terminal(const struct stat& file);
Attempt read_terminal(const Machine& machine, Thread& thread, const std::vector<iovec>& buffers,
                      Fd file);
Attempt write_terminal(Machine& machine, Thread& thread, const std::vector<iovec>& buffers,
                       Fd file);

}  // namespace synchrodb::supervisor
