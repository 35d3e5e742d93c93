// A machine's processes and threads: their starts, their ends and the signals between them.
#pragma once

#include <csignal>
#include <map>
#include <string>
#include <vector>

#include "sim/systems/programs/supervisor/threads/tracer.h"

namespace synchrodb::supervisor {

struct Command {
  std::vector<std::string> words;
  std::vector<std::string> environment;
  std::string directory;
  std::array<int, 3> streams;  // standard input, output and error
  bool traced = false;         // every call of it stops
};

class Processes {
 public:
  // The end of each command is reported in `outbox`.
  Processes(Tracer& tracer, const Clock& clock, Frames& outbox)
      : tracer_(tracer), clock_(clock), outbox_(outbox) {}

  // Both are ordered by id, and ids are the same in every run.
  std::map<pid_t, Thread>& threads() { return threads_; }
  std::map<pid_t, Process>& all() { return processes_; }
  Thread* find_thread(pid_t id);
  Process* find(pid_t id);
  std::size_t count_threads(const Process& process) const;

  // The new thread runs: the caller awaits its first stop.
  Thread& start(std::size_t index, const Command& command);
  void on_clone(Thread& parent, pid_t child, bool vfork);
  void on_exec(Thread& thread);
  // `thread` is destroyed, and perhaps others.
  void on_death(Thread& thread, int status);
  // Destroys the processes that have got SIGKILL. False: there were none.
  bool reap_killed();

  // Sends a signal. `thread` 0: to any thread of the process. `details`: as for sigqueue().
  void send_signal(Process& target, pid_t thread, int signal, const siginfo_t* details = nullptr);
  // For a program that is about to send one. True: it has taken effect here, and must not be sent.
  bool intercept_signal(Process& target, pid_t thread, int signal);
  // From now on the kernel may send signals by itself, as for a terminal or SIGIO.
  void expect_signals_of_kernel() { expects_signals_ = true; }
  // Wakes the threads that have got one. False: there were none.
  bool notice_signals_of_kernel();

  // See CallState::contends.
  void wake_contenders();
  // The reading of a clock of CPU time, as `reader` names it; nothing: there is no such clock.
  std::optional<Nanoseconds> cpu_time(const Thread& reader, clockid_t clock);
  // When a thread began. A process that has ended keeps that time until its parent waits for it.
  Nanoseconds start_of(pid_t thread) const {
    return starts_.contains(thread) ? starts_.at(thread) : 0;
  }
  // 0: the process is gone.
  static pid_t parent_of(pid_t process);

 private:
  Thread& add_thread(pid_t id, Process& process);
  Process& add_process(pid_t id);
  void reap_process(Process& process, std::optional<int> main_status = {});
  void release_vfork_parent(Process& child);
  void wake_changed_futexes();
  void set_stopped(Process& process, bool is_stopped);

  Tracer& tracer_;
  const Clock& clock_;
  Frames& outbox_;
  std::map<pid_t, Process> processes_;
  std::map<pid_t, Thread> threads_;
  std::map<pid_t, Nanoseconds> starts_;
  bool killed_ = false;
  bool expects_signals_ = false;
};

}  // namespace synchrodb::supervisor
