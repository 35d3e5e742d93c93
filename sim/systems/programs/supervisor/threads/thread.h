// A program's thread while it is stopped: its memory, its descriptors and its system call.
#pragma once

#include <sys/types.h>
#include <sys/uio.h>
#include <sys/user.h>

#include <array>
#include <cstring>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/systems/programs/supervisor/threads/clock.h"
#include "sim/systems/programs/supervisor/threads/system.h"

namespace synchrodb::supervisor {

class Tracer;
struct SignalFile;
struct Socket;

using Address = std::uint64_t;
using Arguments = std::array<std::uint64_t, 6>;

// In every process, for the arguments of calls that the supervisor makes there.
inline constexpr Address kScratchAddress =
    SYNCHRODB_VDSO_ADDRESS + SYNCHRODB_CLOCK_PAGE_OFFSET + 0x100;
inline constexpr std::size_t kScratchBytes = 0xf00;

inline constexpr std::uint64_t kSyscallInstructionBytes = 2;
// The kernel's own result for a call that is made again, whatever a signal handler asks for.
inline constexpr long kCallBeginsAgain = -513;

inline Arguments arguments_in(const user_regs_struct& registers) {
  return {registers.rdi, registers.rsi, registers.rdx, registers.r10, registers.r8, registers.r9};
}

constexpr std::uint64_t signal_bit(int signal) {
  return std::uint64_t{1} << (signal - 1);
}

struct Process {
  pid_t id = 0;
  Fd pidfd;
  std::optional<std::size_t> command = {};  // which of the machine's, unless a program started it
  pid_t vfork_parent = 0;                   // a thread that waits until this one execs or ends
  bool is_starting = false;                 // it still runs the supervisor's code
  bool stopped = false;                     // by SIGSTOP
  // A signal for the whole process is pending. Linux prefers the main thread for that, and Python
  // runs its handlers only there, so that thread runs before the others.
  bool main_runs_first = false;
  // The status of waitpid() for a stop or a continuation that nobody has waited for, or 0.
  int unreported_status = 0;
  Nanoseconds cpu_time = 0;

  // What a child gets a copy of.
  struct Heritage {
    // The arguments of its last sigaction(SIGSEGV), as the kernel takes them.
    std::array<std::uint64_t, 4> segv_action = {};
    bool ignores_stopped_children = false;
    std::vector<std::shared_ptr<SignalFile>> signal_files = {};
    std::set<long> stopping_calls = {};  // that pass in other processes
  } heritage = {};
};

// A system call is attempted again and again, until it need not wait.
enum class Attempt : std::uint8_t { kDone, kWaits };

// What the attempts of one call share.
struct CallState {
  bool first = true;
  bool executed = false;  // the kernel has performed a call, and the thread stands at its exit
  Deadline deadline;
  std::size_t transferred = 0;
  Address futex = 0;
  std::uint64_t futex_order = 0;
  bool woken = false;  // by a futex, or by the end of a process
  // It tries again whenever a semaphore or a priority-inheriting mutex has changed.
  bool contends = false;
  pid_t lock_holder = 0;  // the process whose record lock it waits for
  // The call goes on with its socket even if another thread closes the descriptor.
  std::shared_ptr<Socket> socket;
  Fd near;
  // A call that waits for the disk: the disk's result, and what turns that into the call's.
  std::function<long(long)> after_disk;
  std::optional<long> disk_result;
  std::optional<long> answer;  // nothing: the kernel gives the result
};

// A thread that waits is not run until the deadline, a watched file, a condition or wake().
struct Wait {
  struct File {
    Fd fd;
    short events;
  };
  bool active = false;
  Deadline deadline;
  std::vector<File> files;
  std::vector<std::function<bool()>> conditions;
};

std::size_t size_of(const std::vector<iovec>& buffers);

class Thread {
 public:
  Thread(Tracer& tracer, pid_t id, Process& process)
      : tracer_(tracer), id_(id), process_(process) {}

  pid_t id() const { return id_; }
  Process& process() const { return process_; }
  bool is_main() const { return id_ == process_.id; }

  // ---- Memory and descriptors. A bad address or descriptor throws CallError.
  std::string read(Address address, std::size_t size) const;
  std::string read_path(Address address) const;
  // The first `limit` bytes of the buffers after the first `skipped`.
  std::string gather(const std::vector<iovec>& buffers, std::size_t skipped,
                     std::size_t limit) const;
  // Fills the buffers after the first `skipped` bytes.
  void scatter(const std::vector<iovec>& buffers, std::size_t skipped,
               std::string_view bytes) const;
  std::vector<iovec> read_buffers(Address array, std::size_t count) const;
  // Address 0 means that the program does not want the value.
  void write(Address address, std::string_view bytes) const;
  template <class Value>
  Value get(Address address) const {
    Value value;
    std::memcpy(&value, read(address, sizeof value).data(), sizeof value);
    return value;
  }
  template <class Value>
  void put(Address address, const Value& value) const {
    write(address, bytes_of(value));
  }
  // A timespec, or with `unit` kMicrosecond a timeval.
  Nanoseconds get_duration(Address address, Nanoseconds unit = 1) const;
  // The supervisor's descriptor of the same open file. try_borrow() may give an empty one.
  Fd borrow(int descriptor) const;
  Fd try_borrow(int descriptor) const;
  // The path by which the supervisor reaches what the thread means by `path`.
  std::string resolve(int folder, const std::string& path) const;

  // ---- The call at which it stands.
  long number() const { return static_cast<long>(registers.orig_rax); }
  Arguments arguments() const { return arguments_in(registers); }
  std::uint64_t argument(std::size_t index) const { return arguments().at(index); }
  int integer(std::size_t index) const { return static_cast<int>(argument(index)); }
  // Has the kernel perform a call that cannot block. answer() or repeat() ends the attempts.
  long execute(long other_number, const Arguments& other_arguments);
  long execute() { return execute(number(), arguments()); }

  // ---- The ends of an attempt.
  // The kernel performs the call as it is.
  static Attempt proceed() { return Attempt::kDone; }
  // The same for a call that the watchdog's interrupt would cut short, such as a read of /dev/zero.
  Attempt proceed_uninterrupted() { return answer(execute()); }
  Attempt answer(long result);
  // The thread makes the same call again, after its signal handlers.
  Attempt repeat();
  // A signal ends the call, or restarts it if its handler has SA_RESTART.
  Attempt restart_or_interrupt();
  Attempt wait_until(Deadline deadline);

  void watch(Fd file, short events) { wait.files.push_back({std::move(file), events}); }
  void watch(std::function<bool()> condition) { wait.conditions.push_back(std::move(condition)); }
  void wake() { wait.active = false; }

  // ---- Signals, as masks.
  std::uint64_t pending_signals() const;
  // Whether a signal is pending that would end a real wait. `mask`: instead of the thread's own.
  bool is_interrupted(std::optional<std::uint64_t> mask = {});
  bool catches(int signal) const;

  user_regs_struct registers = {};
  std::optional<CallState> call;
  Wait wait;
  int signal_to_deliver = 0;
  bool may_have_signal = false;
  std::uint64_t noticed_signals = 0;  // of those that the kernel sends by itself
  Nanoseconds cpu_time = 0;
  // The seed decides who runs, so a program can only read these back.
  struct Scheduling {
    int nice = 0;
    int policy = 0;
  } scheduling;
  bool suspended = false;    // in vfork, or a main thread that has exited before the others
  unsigned empty_polls = 0;  // its latest calls that were polls and found nothing ready
  unsigned spins = 0;        // how often it has been found spinning since its last stop

 private:
  Tracer& tracer_;
  pid_t id_;
  Process& process_;
};

}  // namespace synchrodb::supervisor
