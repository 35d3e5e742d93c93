// System calls as text, for the trace.
//
// What a program reads, writes or gives to execve may be a password, so it is never shown. A
// checksum stands for such bytes, and serves only to compare two runs.
#pragma once

#include <cstdint>
#include <string>

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

// At the call's entry, such as `AT_FDCWD, "/etc/hosts", 0x80000, 0`. It has no control character.
std::string describe_arguments(const Thread& thread, long number, const Arguments& arguments);
// Such as `3`, `0x7ffff7fc1000` or `ENOENT`.
std::string describe_result(long number, long result);
std::string describe_signal(int signal);
// At the call's exit: covers the bytes that it has taken from the program, or given to it.
std::uint64_t checksum_of_call(const Thread& thread, long number, const Arguments& arguments,
                               long result);

}  // namespace synchrodb::supervisor
