#include "sim/systems/programs/supervisor/processes.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>

#include "sim/systems/programs/supervisor/calls.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::size_t kMaxThreads = 1'000;
constexpr int kCannotExecute = 127;

std::vector<char*> pointers_to(const std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (const std::string& word : words) pointers.push_back(const_cast<char*>(word.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

void fix_limit(int resource, rlim_t wanted) {
  const auto kind = static_cast<__rlimit_resource_t>(resource);
  rlimit limit{};
  ::getrlimit(kind, &limit);
  limit.rlim_cur = limit.rlim_max = std::min(wanted, limit.rlim_max);
  ::setrlimit(kind, &limit);
}

[[noreturn]] void fail_to_start(const std::string& what) {
  const std::string message = what + ": " + std::strerror(errno) + "\n";
  [[maybe_unused]] const long written = ::write(STDERR_FILENO, message.data(), message.size());
  ::_exit(kCannotExecute);
}

bool waits_for_child(const Thread& thread) {
  return thread.call && (thread.number() == SYS_wait4 || thread.number() == SYS_waitid);
}

// In the child. Nothing that it inherits from the tester may reach the program.
[[noreturn]] void exec_program(const Command& command) {
  ::setpgid(0, 0);
  for (int i = 0; i < 3; ++i) ::dup2(command.streams.at(static_cast<std::size_t>(i)), i);
  ::syscall(SYS_close_range, 3, ~0U, 0);
  for (int signal = 1; signal < NSIG; ++signal) ::signal(signal, SIG_DFL);
  fix_limit(RLIMIT_CORE, 0);
  fix_limit(RLIMIT_STACK, 8 << 20);
  fix_limit(RLIMIT_NOFILE, 16'384);
  if (::personality(ADDR_NO_RANDOMIZE) < 0) fail_to_start("personality");
  if (::prctl(PR_SET_TSC, PR_TSC_SIGSEGV) < 0) fail_to_start("prctl");
  if (::chdir(command.directory.c_str()) < 0) fail_to_start(command.directory);
  std::vector<char*> words = pointers_to(command.words);
  std::vector<char*> environment = pointers_to(command.environment);
  environ = environment.data();
  if (!install_filter(command.traced)) fail_to_start("seccomp");
  ::execvp(words[0], words.data());
  fail_to_start(command.words[0]);
}

}  // namespace

Thread* Processes::find_thread(pid_t id) {
  const auto found = threads_.find(id);
  return found == threads_.end() ? nullptr : &found->second;
}

Process* Processes::find(pid_t id) {
  const auto found = processes_.find(id);
  return found == processes_.end() ? nullptr : &found->second;
}

std::size_t Processes::count_threads(const Process& process) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      threads_, [&](const auto& entry) { return &entry.second.process() == &process; }));
}

Process& Processes::add_process(pid_t id) {
  Fd pidfd(must(::syscall(SYS_pidfd_open, id, 0), "pidfd_open"));
  return processes_.emplace(id, Process{id, std::move(pidfd)}).first->second;
}

Thread& Processes::add_thread(pid_t id, Process& process) {
  if (threads_.size() == kMaxThreads) {
    throw GaveUp("floods its machine with more than " + std::to_string(kMaxThreads) + " threads");
  }
  starts_[id] = clock_.now();
  return threads_.try_emplace(id, tracer_, id, process).first->second;
}

Thread& Processes::start(std::size_t index, const Command& command) {
  std::array<int, 2> ends{};
  must(::pipe(ends.data()), "pipe");
  const Fd traced(ends[0]);
  Fd not_traced_yet(ends[1]);
  const pid_t child = must(::fork(), "fork");
  if (child == 0) {
    not_traced_yet = Fd();
    char byte = 0;
    [[maybe_unused]] const long got = ::read(traced.get(), &byte, 1);
    exec_program(command);
  }
  tracer_.seize(child);
  Process& process = add_process(child);
  process.command = index;
  process.is_starting = true;
  return add_thread(child, process);
}

void Processes::on_clone(Thread& parent, pid_t child, bool vfork) {
  tracer_.adopt(child);
  if (parent.number() == SYS_clone && (parent.argument(0) & CLONE_THREAD) != 0) {
    Thread& thread = add_thread(child, parent.process());
    thread.may_have_signal = parent.may_have_signal;
    thread.scheduling = parent.scheduling;
    return;
  }
  Process& process = add_process(child);
  process.heritage = parent.process().heritage;
  process.vfork_parent = vfork ? parent.id() : 0;
  parent.suspended = vfork;
  add_thread(child, process).scheduling = parent.scheduling;
}

void Processes::on_exec(Thread& thread) {
  thread.process().is_starting = false;
  std::erase_if(threads_, [&](const auto& entry) {
    const bool replaced = &entry.second.process() == &thread.process() && !entry.second.is_main();
    if (replaced) tracer_.await_death(entry.first);
    return replaced;
  });
  release_vfork_parent(thread.process());
}

void Processes::release_vfork_parent(Process& child) {
  if (Thread* parent = find_thread(std::exchange(child.vfork_parent, 0))) parent->suspended = false;
}

void Processes::on_death(Thread& thread, int status) {
  Process& process = thread.process();
  const bool alone = thread.number() == SYS_exit && WIFEXITED(status) && !thread.is_main();
  const std::optional<int> main_status = thread.is_main() ? std::optional(status) : std::nullopt;
  threads_.erase(thread.id());
  if (!alone) {
    reap_process(process, main_status);
    reap_killed();
    return;
  }
  Thread& main = threads_.at(process.id);
  if (main.call && main.number() == SYS_exit && count_threads(process) == 1) main.wake();
  wake_changed_futexes();
  wake_contenders();
}

// The kernel reports the main thread last, when all files of the process are closed.
void Processes::reap_process(Process& process, std::optional<int> main_status) {
  std::erase_if(threads_, [&](const auto& entry) {
    if (&entry.second.process() != &process) return false;
    const int status = tracer_.await_death(entry.first);
    if (entry.second.is_main()) main_status = status;
    return true;
  });
  if (const int status = main_status.value(); process.command) {
    outbox_.push_back({Frame::Kind::kExited, *process.command,
                       WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status)});
  }
  tracer_.reap_orphans();
  release_vfork_parent(process);
  processes_.erase(auto(process.id));  // a copy, since this destroys the process
  killed_ = true;                      // its children may have asked to die with it

  // Its parent has got SIGCHLD, and its children the signals that they asked for.
  for (auto& [id, thread] : threads_) {
    if (thread.is_main() && (thread.pending_signals() & signal_bit(SIGCHLD)) != 0) {
      thread.process().main_runs_first = true;
    }
    if (waits_for_child(thread)) thread.call->woken = true;
    thread.may_have_signal = true;
    if (thread.call) thread.wake();
  }
  wake_changed_futexes();
}

bool Processes::reap_killed() {
  bool any = false;
  while (std::exchange(killed_, false)) {
    const auto dying = std::ranges::find_if(threads_, [](const auto& entry) {
      return entry.second.is_main() && Tracer::is_dying(entry.second);
    });
    if (dying == threads_.end()) break;
    reap_process(dying->second.process());
    any = true;
  }
  return any;
}

// At a thread's end the kernel changes the words on which its joiner and its robust locks' waiters
// sleep.
void Processes::wake_changed_futexes() {
  for (auto& [id, thread] : threads_) wake_if_futex_changed(thread);
}

void Processes::wake_contenders() {
  for (auto& [id, thread] : threads_) {
    if (thread.call && thread.call->contends) thread.wake();
  }
}

// A negative id has a process or a thread in its upper bits, inverted. The bit 4 marks a thread.
std::optional<Nanoseconds> Processes::cpu_time(const Thread& reader, clockid_t clock) {
  if (clock == CLOCK_THREAD_CPUTIME_ID) return reader.cpu_time;
  if (clock == CLOCK_PROCESS_CPUTIME_ID) return reader.process().cpu_time;
  if (clock >= 0) return std::nullopt;
  const pid_t named = ~(clock >> 3);
  const Thread* thread = named == 0 ? &reader : find_thread(named);
  if (thread == nullptr) return std::nullopt;
  return (clock & 4) != 0 ? thread->cpu_time : thread->process().cpu_time;
}

pid_t Processes::parent_of(pid_t process) {
  constexpr std::string_view kField = "\nPPid:";
  const std::string status = read_file("/proc/" + std::to_string(process) + "/status");
  const std::size_t at = status.find(kField);
  return at == std::string::npos ? 0 : std::stoi(status.substr(at + kField.size()));
}

bool Processes::notice_signals_of_kernel() {
  bool any = false;
  for (auto& [id, thread] : threads_) {
    if (!expects_signals_ || !thread.call || thread.process().stopped) continue;
    const std::uint64_t pending = thread.pending_signals();
    if ((pending & ~std::exchange(thread.noticed_signals, pending)) == 0) continue;
    any = thread.may_have_signal = thread.process().main_runs_first = true;
    thread.wake();
  }
  return any;
}

// The kernel never hears of a stop, so the supervisor tells the parent.
void Processes::set_stopped(Process& process, bool is_stopped) {
  constexpr int kContinued = 0xffff;
  if (std::exchange(process.stopped, is_stopped) == is_stopped) return;
  process.unreported_status = is_stopped ? W_STOPCODE(SIGSTOP) : kContinued;
  Process* parent = find(parent_of(process.id));
  if (parent == nullptr) return;
  if (!parent->heritage.ignores_stopped_children) send_signal(*parent, 0, SIGCHLD);
  for (auto& [id, thread] : threads_) {
    if (&thread.process() != parent || !waits_for_child(thread)) continue;
    thread.call->woken = true;
    thread.wake();
  }
}

bool Processes::intercept_signal(Process& target, pid_t thread, int signal) {
  if (signal <= 0 || signal >= NSIG) return false;
  if (signal == SIGKILL) {
    killed_ = true;
    // Processes that died side by side would close their files in any order.
    if (::kill(target.id, SIGKILL) < 0) return false;
    tracer_.await_end(target.id);
    return true;
  }
  if (signal == SIGSTOP || signal == SIGCONT) set_stopped(target, signal == SIGSTOP);
  if (signal == SIGSTOP) return true;
  for (auto& [id, each] : threads_) {
    if (thread != 0 ? id != thread : &each.process() != &target) continue;
    each.may_have_signal = true;
    if (each.call) each.wake();
  }
  if (thread == 0) target.main_runs_first = true;
  return false;
}

void Processes::send_signal(Process& target, pid_t thread, int signal, const siginfo_t* details) {
  if (intercept_signal(target, thread, signal)) return;
  if (details == nullptr) {
    thread == 0 ? ::kill(target.id, signal) : ::tgkill(target.id, thread, signal);
  } else if (thread == 0) {
    ::syscall(SYS_rt_sigqueueinfo, target.id, signal, details);
  } else {
    ::syscall(SYS_rt_tgsigqueueinfo, target.id, thread, signal, details);
  }
}

}  // namespace synchrodb::supervisor
