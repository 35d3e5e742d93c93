#include "sim/systems/programs/supervisor/threads/tracer.h"

#include <poll.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <sstream>

#include "sim/systems/programs/supervisor/guest/embedded.h"
#include "sim/systems/programs/supervisor/threads/code_memory.h"
#include "sim/systems/programs/supervisor/threads/ptrace.h"
#include "sim/systems/programs/supervisor/threads/spin_detector.h"

namespace synchrodb::supervisor {
namespace {

constexpr Nanoseconds kTick = 20 * kMillisecond;
constexpr unsigned kMaxTicksAsleep = 250;
constexpr unsigned kTicksBetweenMemoryChecks = 8;
constexpr std::int64_t kMaxResidentGibibytes = 4;
// A thread earns one single step for so much CPU time, which is about ten times what a step costs.
constexpr Nanoseconds kTimePerStep = 50 * kMicrosecond;
constexpr std::size_t kLeastSpinSteps = 2'400;
constexpr int kCallStop = SIGTRAP | 0x80;
constexpr std::uint64_t kPushFlags = 0x9c;

std::string proc_file(pid_t thread, const char* name) {
  return read_file("/proc/" + std::to_string(thread) + "/" + name);
}

// The fields of /proc/PID/stat from the state on; the name before it may hold anything.
std::istringstream stat_fields(pid_t thread) {
  const std::string stat =
      read_file("/proc/" + std::to_string(thread) + "/task/" + std::to_string(thread) + "/stat");
  return std::istringstream(stat.substr(stat.rfind(')') + 1));
}

std::int64_t kibibytes_in(const std::string& status, std::string_view name) {
  const std::size_t at = status.find(name);
  return at == std::string::npos ? 0 : std::strtol(&status[at + name.size()], nullptr, 10);
}

user_regs_struct registers_of(pid_t thread) {
  return ptrace_get<user_regs_struct>(PTRACE_GETREGS, thread);
}

long result_of_call(pid_t thread) {
  return ptrace_get<long>(PTRACE_PEEKUSER, thread, offsetof(user_regs_struct, rax));
}

user_regs_struct with_call(user_regs_struct registers, long number, const Arguments& arguments) {
  registers.rax = registers.orig_rax = static_cast<std::uint64_t>(number);
  registers.rdi = arguments[0];
  registers.rsi = arguments[1];
  registers.rdx = arguments[2];
  registers.r10 = arguments[3];
  registers.r8 = arguments[4];
  registers.r9 = arguments[5];
  return registers;
}

bool is_in_call(const user_regs_struct& registers) {
  return static_cast<long>(registers.orig_rax) >= 0;
}

int event_message(pid_t thread) {
  return static_cast<int>(ptrace_get<unsigned long>(PTRACE_GETEVENTMSG, thread));
}

}  // namespace

Tracer::Tracer(Nanoseconds cpu_limit, CallLog& log)
    : cpu_limit_(cpu_limit), log_(log), spin_steps_(kLeastSpinSteps) {
  struct sigaction interrupt_waiting {};
  interrupt_waiting.sa_handler = [](int) {};
  ::sigaction(SIGALRM, &interrupt_waiting, nullptr);
  const timeval tick{0, kTick / kMicrosecond};
  const itimerval timer{tick, tick};
  ::setitimer(ITIMER_REAL, &timer, nullptr);
}

void Tracer::seize(pid_t child) {
  constexpr std::uint64_t kOptions = PTRACE_O_TRACESECCOMP | PTRACE_O_TRACECLONE |
                                     PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC |
                                     PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL;
  if (!ptrace_unless_dying(PTRACE_SEIZE, child, {}, kOptions))
    throw GaveUp("was killed at its start");
  traced_[child];
}

void Tracer::adopt(pid_t thread) {
  Watch watch;
  traced_[thread];
  wait_for(thread, watch);
}

// A death that nobody traces is that of an orphan, and was reported before.
void Tracer::keep_status(pid_t thread, int status) {
  if (WIFSTOPPED(status) || traced_.contains(thread)) traced_[thread] = status;
}

void Tracer::wait_for_any(pid_t thread, Watch& watch) {
  int status = 0;
  const pid_t reported = ::waitpid(-1, &status, __WALL);
  if (reported < 0 && errno == EINTR) return on_tick(thread, watch);
  keep_status(must(reported, "waitpid"), status);
}

int Tracer::wait_for(pid_t thread, Watch& watch) {
  std::optional<int>& own = traced_[thread];
  while (!own) wait_for_any(thread, watch);
  const int status = *std::exchange(own, std::nullopt);
  if (!WIFSTOPPED(status)) {
    traced_.erase(thread);
    log_.on_death(thread);
  }
  return status;
}

void Tracer::on_tick(pid_t thread, Watch& watch) {
  pollfd channel{sim::kChannelDescriptor, POLLRDHUP, 0};
  if (::poll(&channel, 1, 0) > 0) throw Abandoned{};
  if (++ticks_ % kTicksBetweenMemoryChecks == 0) check_memory();
  if (watch.ticks++ == 0) return;  // most ticks meet a thread that is about to stop

  std::istringstream fields = stat_fields(thread);
  char state = 0;
  fields >> state;
  constexpr int kFieldsBeforeUserTime = 10;
  for (std::int64_t skipped = 0, i = 0; i < kFieldsBeforeUserTime; ++i) fields >> skipped;
  std::int64_t user = 0;
  std::int64_t system = 0;
  fields >> user >> system;
  const Nanoseconds cpu = (user + system) * kSecond / ::sysconf(_SC_CLK_TCK);
  if (watch.ticks == 2) watch.cpu_at_first_tick = cpu;
  const Nanoseconds used = cpu - watch.cpu_at_first_tick;

  watch.ticks_asleep = state == 'S' ? watch.ticks_asleep + 1 : 0;
  if (watch.ticks_asleep > kMaxTicksAsleep) {
    throw GaveUp("waits in the kernel, outside virtual time, in " +
                 name_of_call(std::strtol(proc_file(thread, "syscall").c_str(), nullptr, 10)));
  }
  if (used > cpu_limit_) {
    throw GaveUp("is in an endless loop, or needs a higher cpu_limit: it computed for " +
                 std::to_string(cpu_limit_ / kMillisecond) + " ms without waiting");
  }
  if (watch.may_spin && used > 4 * watch.cpu_at_spin_check) {
    watch.cpu_at_spin_check = used;
    watch.interrupted = ptrace_unless_dying(PTRACE_INTERRUPT, thread);
  }
}

// Libraries do not count, and memory that processes share counts once. /proc lists only processes.
void Tracer::check_memory() const {
  std::int64_t own = 0;
  std::int64_t shared = 0;
  for (const auto& entry : std::filesystem::directory_iterator("/proc")) {
    const std::string status = entry.is_symlink() ? "" : read_file(entry.path() / "status");
    own += kibibytes_in(status, "\nRssAnon:");
    shared = std::max(shared, kibibytes_in(status, "\nRssShmem:"));
  }
  if (own + shared > kMaxResidentGibibytes << 20) {
    throw GaveUp("uses more than " + std::to_string(kMaxResidentGibibytes) + " GiB of memory");
  }
}

void Tracer::let_run(const Thread& thread, int signal, bool steps) {
  const __ptrace_request request = steps                        ? PTRACE_SINGLESTEP
                                   : log_.awaits_result(thread) ? PTRACE_SYSCALL
                                                                : PTRACE_CONT;
  ptrace_unless_dying(request, thread.id(), {}, static_cast<std::uint64_t>(signal));
}

bool Tracer::pass_call(const Thread& thread, const user_regs_struct& registers, Watch& watch) {
  if (std::exchange(watch.interrupted, false)) {
    // The interrupt would count as a pending signal during the call. It is gone once the thread has
    // been back in its program, so the call is skipped and made again.
    user_regs_struct again = registers;
    again.rax = std::exchange(again.orig_rax, ~std::uint64_t{0});
    again.rip -= kSyscallInstructionBytes;
    set_registers(thread, again);
    return true;
  }
  if (!log_.traces() || event_message(thread.id()) != kStopsForTrace) return false;
  log_.on_call(thread, registers);
  return true;
}

Stop Tracer::resume(Thread& thread) {
  let_run(thread, std::exchange(thread.signal_to_deliver, 0), false);
  return await_stop(thread);
}

Stop Tracer::step(Thread& thread) {
  constexpr std::uint16_t kStepFlag = 0x100;
  const Address before = registers_of(thread.id()).rip;
  const bool pushes_flags = (code_at(thread.id(), before) & 0xff) == kPushFlags;
  let_run(thread, std::exchange(thread.signal_to_deliver, 0), true);
  const Stop stop = await_stop(thread, true);
  if (stop.kind != Stop::Kind::kSignal || stop.value != SIGTRAP) return stop;
  if (ptrace_get<siginfo_t>(PTRACE_GETSIGINFO, thread.id()).si_code <= 0) return stop;
  // The program would set the flag again with popf.
  if (const Address top = thread.registers.rsp; pushes_flags && thread.registers.rip == before + 1)
    thread.put(top, static_cast<std::uint16_t>(thread.get<std::uint16_t>(top) & ~kStepFlag));
  return {Stop::Kind::kStep};
}

Stop Tracer::await_stop(Thread& thread, bool steps) {
  Watch watch{.may_spin = !steps};
  for (;; let_run(thread, 0, steps)) {
    const int status = wait_for(thread.id(), watch);
    if (!WIFSTOPPED(status)) return {Stop::Kind::kDeath, status};
    if (status >> 16 == PTRACE_EVENT_STOP) {
      if (std::exchange(watch.interrupted, false) && spins(thread, watch.cpu_at_spin_check))
        return {Stop::Kind::kSpin};
    } else if (WSTOPSIG(status) == kCallStop) {
      log_.on_return(thread, result_of_call(thread.id()));
    } else if (status >> 16 != PTRACE_EVENT_SECCOMP) {
      return describe_stop(thread, status);
    } else if (const user_regs_struct registers = registers_of(thread.id());
               !pass_call(thread, registers, watch)) {
      thread.registers = registers;
      return {Stop::Kind::kCall};
    }
  }
}

Stop Tracer::describe_stop(Thread& thread, int status) {
  const int event = status >> 16;
  if (event == PTRACE_EVENT_EXEC) run_to_call_exit(thread);
  thread.registers = registers_of(thread.id());
  switch (event) {
    case PTRACE_EVENT_CLONE:
    case PTRACE_EVENT_FORK:
      return {Stop::Kind::kClone, event_message(thread.id())};
    case PTRACE_EVENT_VFORK:
      return {Stop::Kind::kVfork, event_message(thread.id())};
    case PTRACE_EVENT_EXEC:
      return {Stop::Kind::kExec};
    default:
      break;
  }
  const int signal = WSTOPSIG(status);
  const bool is_breakpoint =
      signal == SIGTRAP &&
      ptrace_get<siginfo_t>(PTRACE_GETSIGINFO, thread.id()).si_code == SI_KERNEL;
  return {is_breakpoint ? Stop::Kind::kBreakpoint : Stop::Kind::kSignal, signal};
}

// The longer a thread has run, the longer a loop is looked for.
bool Tracer::spins(const Thread& thread, Nanoseconds used) {
  // A thread that leaves a call or a signal handler may have a signal coming, which a step would
  // swallow. After sigsuspend, even setting its mask would hold that back.
  const std::uint64_t mask = signal_mask(thread);
  if (is_in_call(registers_of(thread.id())) || (thread.pending_signals() & ~mask) != 0)
    return false;
  // A step raises SIGTRAP, and the kernel would unblock it for good.
  set_signal_mask(thread, mask & ~signal_bit(SIGTRAP));
  const std::size_t steps = std::max(spin_steps_, static_cast<std::size_t>(used / kTimePerStep));
  SpinDetector detector(thread.id(), steps);
  auto verdict = SpinDetector::Verdict::kUndecided;
  for (;;) {
    const user_regs_struct registers = registers_of(thread.id());
    // syscall and pushf would show the program the flag of single steps, and the trap of an int3
    // would be taken for that of a step.
    const std::uint64_t code = code_at(thread.id(), registers.rip);
    const bool traps = static_cast<char>(code) == kInt3;
    if ((code & 0xffff) == 0x050f || (code & 0xff) == kPushFlags || traps) break;
    verdict = detector.observe(registers);
    if (verdict != SpinDetector::Verdict::kUndecided) break;
    Watch watch;
    ptrace_unless_dying(PTRACE_SINGLESTEP, thread.id());
    const int status = wait_for(thread.id(), watch);
    if (!WIFSTOPPED(status)) throw GaveUp("was killed from outside the simulator");
    if (status >> 8 != SIGTRAP) break;  // a fault, which the instruction raises again
  }
  set_signal_mask(thread, mask);
  if (verdict == SpinDetector::Verdict::kSpins) spin_steps_ = steps;
  return verdict == SpinDetector::Verdict::kSpins;
}

int Tracer::await_death(pid_t thread) {
  Watch watch;
  int status = 0;
  do {
    status = wait_for(thread, watch);
  } while (WIFSTOPPED(status));
  return status;
}

// The kernel reports the main thread last.
void Tracer::await_end(pid_t process) {
  Watch watch;
  const std::optional<int>& status = traced_.at(process);
  while (!status || WIFSTOPPED(*status)) wait_for_any(process, watch);
}

void Tracer::reap_orphans() {
  int status = 0;
  for (pid_t reported = 0; (reported = ::waitpid(-1, &status, __WALL | WNOHANG)) > 0;) {
    keep_status(reported, status);
  }
}

bool Tracer::is_dying(const Thread& thread) {
  std::uint64_t mask = 0;
  return !ptrace_unless_dying(PTRACE_GETSIGMASK, thread.id(), sizeof mask, &mask);
}

void Tracer::run_to_call_exit(const Thread& thread) {
  Watch watch;
  int status = 0;
  do {
    ptrace_unless_dying(PTRACE_SYSCALL, thread.id());
    status = wait_for(thread.id(), watch);
    if (!WIFSTOPPED(status)) throw GaveUp("was killed from outside the simulator");
  } while (WSTOPSIG(status) != kCallStop);
}

long Tracer::finish_call(Thread& thread, long number, const Arguments& arguments) {
  if (number != thread.number() || arguments != thread.arguments()) {
    set_registers(thread, with_call(thread.registers, number, arguments));
  }
  run_to_call_exit(thread);
  return result_of_call(thread.id());
}

long Tracer::call_at(const Thread& thread, const user_regs_struct& registers) {
  const std::uint64_t mask = signal_mask(thread);
  set_signal_mask(thread, ~std::uint64_t{0});
  set_registers(thread, registers);
  run_to_call_exit(thread);  // only to its entry
  run_to_call_exit(thread);
  set_signal_mask(thread, mask);
  return result_of_call(thread.id());
}

long Tracer::call_again(Thread& thread, long number, const Arguments& arguments) {
  user_regs_struct again = with_call(thread.registers, number, arguments);
  again.rip -= kSyscallInstructionBytes;
  return call_at(thread, again);
}

long Tracer::inject_call(Thread& thread, long number, const Arguments& arguments) {
  constexpr std::uint64_t kSyscallInstruction = 0x050f;
  const Address at = thread.registers.rip;
  const auto code = ptrace_get<std::uint64_t>(PTRACE_PEEKTEXT, thread.id(), at);
  ptrace_unless_dying(PTRACE_POKETEXT, thread.id(), at, kSyscallInstruction);
  const long result = call_at(thread, with_call(thread.registers, number, arguments));
  ptrace_unless_dying(PTRACE_POKETEXT, thread.id(), at, code);
  set_registers(thread, thread.registers);
  return result;
}

void Tracer::set_registers(const Thread& thread, const user_regs_struct& registers) {
  ptrace_unless_dying(PTRACE_SETREGS, thread.id(), {}, &registers);
}

std::uint64_t Tracer::signal_mask(const Thread& thread) {
  return ptrace_get<std::uint64_t>(PTRACE_GETSIGMASK, thread.id(), sizeof(std::uint64_t));
}

void Tracer::set_signal_mask(const Thread& thread, std::uint64_t mask) {
  ptrace_unless_dying(PTRACE_SETSIGMASK, thread.id(), sizeof mask, &mask);
}

}  // namespace synchrodb::supervisor
