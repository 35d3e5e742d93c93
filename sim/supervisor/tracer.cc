#include "sim/supervisor/tracer.h"

#include <poll.h>
#include <sys/ptrace.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <sstream>

#include "sim/supervisor/guest/embedded.h"
#include "sim/supervisor/spin_detector.h"

namespace synchrodb::supervisor {
namespace {

constexpr Nanoseconds kTick = 20 * kMillisecond;
constexpr unsigned kMaxTicksAsleep = 250;
constexpr unsigned kTicksBetweenMemoryChecks = 8;
constexpr std::int64_t kMaxResidentGibibytes = 4;
constexpr int kCallStop = SIGTRAP | 0x80;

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
  user_regs_struct registers{};
  ::ptrace(PTRACE_GETREGS, thread, nullptr, &registers);
  return registers;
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

int event_message(pid_t thread) {
  unsigned long message = 0;
  ::ptrace(PTRACE_GETEVENTMSG, thread, nullptr, &message);
  return static_cast<int>(message);
}

}  // namespace

Tracer::Tracer(Nanoseconds cpu_limit) : cpu_limit_(cpu_limit) {
  struct sigaction interrupt_waiting {};
  interrupt_waiting.sa_handler = [](int) {};
  ::sigaction(SIGALRM, &interrupt_waiting, nullptr);
  const timeval tick{0, kTick / kMicrosecond};
  const itimerval timer{tick, tick};
  ::setitimer(ITIMER_REAL, &timer, nullptr);
}

void Tracer::seize(pid_t child) {
  constexpr long kOptions = PTRACE_O_TRACESECCOMP | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |
                            PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC | PTRACE_O_TRACESYSGOOD |
                            PTRACE_O_EXITKILL;
  must(::ptrace(PTRACE_SEIZE, child, nullptr, kOptions), "ptrace");
  traced_[child];
}

void Tracer::adopt(pid_t thread) {
  Watch watch;
  traced_[thread];
  wait_for(thread, watch);
}

int Tracer::wait_for(pid_t thread, Watch& watch) {
  std::optional<int>& own = traced_[thread];
  while (!own) {
    int status = 0;
    const pid_t reported = ::waitpid(-1, &status, __WALL);
    if (reported < 0 && errno == EINTR) {
      on_tick(thread, watch);
    } else if (WIFSTOPPED(status) || traced_.contains(must(reported, "waitpid"))) {
      traced_[reported] = status;  // else an orphan, whose death was reported before
    }
  }
  const int status = *std::exchange(own, std::nullopt);
  if (!WIFSTOPPED(status)) traced_.erase(thread);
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
  if (watch.may_spin && used > watch.next_spin_check) {
    watch.next_spin_check = 4 * used;
    ::ptrace(PTRACE_INTERRUPT, thread, nullptr, nullptr);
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

Stop Tracer::resume(Thread& thread) {
  ::ptrace(PTRACE_CONT, thread.id(), nullptr, std::exchange(thread.signal_to_deliver, 0));
  return await_stop(thread);
}

Stop Tracer::await_stop(Thread& thread) {
  Watch watch{.may_spin = true};
  int status = wait_for(thread.id(), watch);
  while (WIFSTOPPED(status) && status >> 16 == PTRACE_EVENT_STOP) {
    if (watch.next_spin_check > 0 && spins(thread)) return {Stop::Kind::kSpin};
    ::ptrace(PTRACE_CONT, thread.id(), nullptr, nullptr);
    status = wait_for(thread.id(), watch);
  }
  if (!WIFSTOPPED(status)) return {Stop::Kind::kDeath, status};
  const int event = status >> 16;
  if (event == PTRACE_EVENT_EXEC) run_to_call_exit(thread);
  thread.registers = registers_of(thread.id());
  switch (event) {
    case PTRACE_EVENT_SECCOMP:
      return {Stop::Kind::kCall};
    case PTRACE_EVENT_CLONE:
    case PTRACE_EVENT_FORK:
      return {Stop::Kind::kClone, event_message(thread.id())};
    case PTRACE_EVENT_VFORK:
      return {Stop::Kind::kVfork, event_message(thread.id())};
    case PTRACE_EVENT_EXEC:
      return {Stop::Kind::kExec};
    default:
      return {Stop::Kind::kSignal, WSTOPSIG(status)};
  }
}

bool Tracer::spins(const Thread& thread) {
  // A step raises SIGTRAP, and the kernel would unblock it for good.
  const std::uint64_t mask = signal_mask(thread);
  set_signal_mask(thread, mask & ~signal_bit(SIGTRAP));
  SpinDetector detector(thread.id());
  auto verdict = SpinDetector::Verdict::kUndecided;
  for (;;) {
    const user_regs_struct registers = registers_of(thread.id());
    // These would show the program the flag of single steps: syscall, pushf, a restarted call.
    const long code = ::ptrace(PTRACE_PEEKTEXT, thread.id(), registers.rip, nullptr);
    const bool in_call = static_cast<long>(registers.orig_rax) >= 0;
    if (in_call || (code & 0xffff) == 0x050f || (code & 0xff) == 0x9c) break;
    verdict = detector.observe(registers);
    if (verdict != SpinDetector::Verdict::kUndecided) break;
    Watch watch;
    ::ptrace(PTRACE_SINGLESTEP, thread.id(), nullptr, nullptr);
    const int status = wait_for(thread.id(), watch);
    if (!WIFSTOPPED(status)) throw GaveUp("was killed from outside the simulator");
    if (status >> 8 != SIGTRAP) break;  // a fault, which the instruction raises again
  }
  set_signal_mask(thread, mask);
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

bool Tracer::is_dying(const Thread& thread) {
  std::uint64_t mask = 0;
  return ::ptrace(PTRACE_GETSIGMASK, thread.id(), sizeof mask, &mask) < 0;
}

void Tracer::run_to_call_exit(const Thread& thread) {
  Watch watch;
  int status = 0;
  do {
    ::ptrace(PTRACE_SYSCALL, thread.id(), nullptr, nullptr);
    status = wait_for(thread.id(), watch);
    if (!WIFSTOPPED(status)) throw GaveUp("was killed from outside the simulator");
  } while (WSTOPSIG(status) != kCallStop);
}

long Tracer::finish_call(Thread& thread, long number, const Arguments& arguments) {
  if (number != thread.number() || arguments != thread.arguments()) {
    set_registers(thread, with_call(thread.registers, number, arguments));
  }
  run_to_call_exit(thread);
  return ::ptrace(PTRACE_PEEKUSER, thread.id(), offsetof(user_regs_struct, rax), nullptr);
}

long Tracer::inject_call(Thread& thread, long number, const Arguments& arguments) {
  constexpr long kSyscallInstruction = 0x050f;
  const Address at = thread.registers.rip;
  const long code = ::ptrace(PTRACE_PEEKTEXT, thread.id(), at, nullptr);
  const std::uint64_t mask = signal_mask(thread);
  set_signal_mask(thread, ~std::uint64_t{0});
  must(::ptrace(PTRACE_POKETEXT, thread.id(), at, kSyscallInstruction), "ptrace");
  set_registers(thread, with_call(thread.registers, number, arguments));
  run_to_call_exit(thread);  // only to its entry
  run_to_call_exit(thread);
  const auto result = static_cast<long>(registers_of(thread.id()).rax);
  ::ptrace(PTRACE_POKETEXT, thread.id(), at, code);
  set_registers(thread, thread.registers);
  set_signal_mask(thread, mask);
  return result;
}

void Tracer::set_registers(const Thread& thread, const user_regs_struct& registers) {
  ::ptrace(PTRACE_SETREGS, thread.id(), nullptr, &registers);
}

std::uint64_t Tracer::signal_mask(const Thread& thread) {
  std::uint64_t mask = 0;
  ::ptrace(PTRACE_GETSIGMASK, thread.id(), sizeof mask, &mask);
  return mask;
}

void Tracer::set_signal_mask(const Thread& thread, std::uint64_t mask) {
  ::ptrace(PTRACE_SETSIGMASK, thread.id(), sizeof mask, &mask);
}

}  // namespace synchrodb::supervisor
