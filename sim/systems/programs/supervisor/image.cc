#include "sim/systems/programs/supervisor/image.h"

#include <asm/prctl.h>
#include <cpuid.h>
#include <elf.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <csignal>

#include "sim/systems/programs/supervisor/guest/embedded.h"
#include "sim/systems/programs/supervisor/threads/ptrace.h"

namespace synchrodb::supervisor {
namespace {

void map_vdso(Tracer& tracer, Thread& thread) {
  const Address path = thread.registers.rsp - 256;  // the stack is unused yet
  thread.write(path, {kVdsoPath, std::strlen(kVdsoPath) + 1});
  const long file = tracer.inject_call(thread, SYS_open, {path, O_RDWR});
  const auto descriptor = static_cast<std::uint64_t>(file);
  const long mapped =
      tracer.inject_call(thread, SYS_mmap,
                         {SYNCHRODB_VDSO_ADDRESS, SYNCHRODB_CLOCK_PAGE_OFFSET + sizeof(ClockPage),
                          PROT_READ | PROT_WRITE | PROT_EXEC, MAP_SHARED | MAP_FIXED, descriptor});
  if (mapped != SYNCHRODB_VDSO_ADDRESS) throw GaveUp("cannot be given the virtual clock");
  tracer.inject_call(thread, SYS_close, {descriptor});
}

// The stack holds the count of arguments, the arguments, the environment and the auxiliary vector.
void edit_auxiliary_vector(const Thread& thread, Random& entropy) {
  constexpr Address kWord = sizeof(Address);
  Address at = thread.registers.rsp + kWord * (thread.get<Address>(thread.registers.rsp) + 2);
  while (thread.get<Address>(at) != 0) at += kWord;
  for (at += kWord; thread.get<Address>(at) != AT_NULL; at += 2 * kWord) {
    const auto key = thread.get<Address>(at);
    if (key == AT_SYSINFO_EHDR) thread.put<Address>(at + kWord, SYNCHRODB_VDSO_ADDRESS);
    if (key == AT_RANDOM) thread.write(thread.get<Address>(at + kWord), entropy.bytes(16));
  }
}

// Hides the core's number and the instructions that draw numbers or depend on timing.
void emulate_cpuid(user_regs_struct& registers) {
  const auto leaf = static_cast<unsigned>(registers.rax);
  const auto subleaf = static_cast<unsigned>(registers.rcx);
  unsigned a = 0;
  unsigned b = 0;
  unsigned c = 0;
  unsigned d = 0;
  __cpuid_count(leaf, subleaf, a, b, c, d);
  if (leaf == 1) {
    b &= 0x00ff'ffff;
    c &= ~unsigned{bit_RDRND};
  } else if (leaf == 7 && subleaf == 0) {
    b &= ~unsigned{bit_RDSEED | bit_RTM | bit_HLE};
    c &= ~unsigned{bit_RDPID};
  } else if (leaf == 0xb || leaf == 0x1f) {
    d = 0;
  }
  registers.rax = a;
  registers.rbx = b;
  registers.rcx = c;
  registers.rdx = d;
}

// A fault while SIGSEGV is blocked makes the kernel unblock it and drop its handler. Programs block
// it only together with other signals.
void restore_segv_handler(Tracer& tracer, Thread& thread) {
  const std::array<std::uint64_t, 4>& action = thread.process().heritage.segv_action;
  const std::uint64_t mask = Tracer::signal_mask(thread);
  if (action[0] <= 1 || mask == 0 || thread.catches(SIGSEGV)) return;
  thread.put(kScratchAddress, action);
  tracer.inject_call(thread, SYS_rt_sigaction, {SIGSEGV, kScratchAddress, 0, sizeof mask});
  Tracer::set_signal_mask(thread, mask | signal_bit(SIGSEGV));
}

}  // namespace

void prepare_image(Tracer& tracer, Thread& thread, Random& entropy) {
  map_vdso(tracer, thread);
  // Many processors cannot trap cpuid, and the call fails there.
  tracer.inject_call(thread, SYS_arch_prctl, {ARCH_SET_CPUID, 0});
  edit_auxiliary_vector(thread, entropy);
  thread.process().heritage.segv_action = {};
}

bool emulate_instruction(Tracer& tracer, Thread& thread, const Clock& clock) {
  user_regs_struct& registers = thread.registers;
  if (ptrace_get<siginfo_t>(PTRACE_GETSIGINFO, thread.id()).si_code != SI_KERNEL) return false;
  const std::uint64_t code = code_at(thread.id(), registers.rip);
  const bool is_rdtscp = (code & 0xff'ffff) == 0xf9'010f;
  if (is_rdtscp || (code & 0xffff) == 0x310f) {
    const auto ticks = static_cast<std::uint64_t>(clock.now());
    registers.rax = ticks & 0xffff'ffff;
    registers.rdx = ticks >> 32;
    if (is_rdtscp) registers.rcx = 0;
  } else if ((code & 0xffff) == 0xa20f) {
    emulate_cpuid(registers);
  } else {
    return false;
  }
  registers.rip += is_rdtscp ? 3 : 2;
  Tracer::set_registers(thread, registers);
  restore_segv_handler(tracer, thread);
  return true;
}

}  // namespace synchrodb::supervisor
