// Takes from a program what the processor and execve() would tell it of time and chance.
#pragma once

#include "sim/systems/programs/supervisor/threads/tracer.h"

namespace synchrodb::supervisor {

// Before a program's first instruction: gives it our vDSO and the machine's random bytes.
void prepare_image(Tracer& tracer, Thread& thread, Random& entropy);

// After a SIGSEGV. True if the instruction was rdtsc, rdtscp or cpuid, which is now done.
bool emulate_instruction(Tracer& tracer, Thread& thread, const Clock& clock);

}  // namespace synchrodb::supervisor
