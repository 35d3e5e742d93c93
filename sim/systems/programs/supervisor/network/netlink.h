// The kernel's answers about the machine's interfaces and addresses, without their real times.
#pragma once

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

bool is_netlink(const Fd& socket);

// Has the kernel perform a call that receives from such a socket, into `buffer`.
Attempt receive_from_netlink(Thread& thread, iovec buffer);

}  // namespace synchrodb::supervisor
