// Starting and ending programs, and waiting for them.
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/machine.h"

namespace synchrodb::supervisor {
namespace {

// Whether the call asks for this child. Only waitid() tells the kinds of ids apart.
bool waits_for(const Thread& thread, pid_t child) {
  if (thread.number() == SYS_wait4) {
    const pid_t id = thread.integer(0);
    return id == -1 || id == child || ::getpgid(child) == (id == 0 ? ::getpgid(thread.id()) : -id);
  }
  const pid_t id = thread.integer(1);
  return thread.integer(0) == P_ALL || (thread.integer(0) == P_PID && id == child) ||
         (thread.integer(0) == P_PGID && id == ::getpgid(child));
}

// The call's result, if a child has stopped or continued. The kernel knows nothing of that.
std::optional<long> report_stop(Machine& machine, const Thread& thread) {
  const bool by_id = thread.number() == SYS_waitid;
  const int options = thread.integer(by_id ? 3 : 2);
  for (auto& [id, child] : machine.processes.all()) {
    const int status = child.unreported_status;
    if (status == 0 || (options & (child.stopped ? WUNTRACED : WCONTINUED)) == 0) continue;
    if (Processes::parent_of(id) != thread.process().id || !waits_for(thread, id)) continue;
    if ((options & WNOWAIT) == 0) child.unreported_status = 0;
    siginfo_t details{};
    details.si_signo = SIGCHLD;
    details.si_code = child.stopped ? CLD_STOPPED : CLD_CONTINUED;
    details.si_pid = id;
    details.si_uid = ::getuid();
    details.si_status = child.stopped ? SIGSTOP : SIGCONT;
    by_id ? thread.put(thread.argument(2), details) : thread.put(thread.argument(1), status);
    return by_id ? 0 : id;
  }
  return std::nullopt;
}

}  // namespace

// The kernel would not report the end of a main thread that leaves others behind.
Attempt exit_call(Machine& machine, Thread& thread) {
  const bool early = thread.is_main() && machine.processes.count_threads(thread.process()) > 1;
  return early ? thread.wait_until({}) : thread.proceed();
}

Attempt exec_call(Machine& machine, Thread& thread) {
  if (!thread.is_main()) throw GaveUp("calls execve in a thread other than its first");
  const bool at_folder = thread.number() == SYS_execveat;
  const std::string path = thread.read_path(thread.argument(at_folder ? 1 : 0));
  struct stat file {};
  const bool installed = path.starts_with('/') && !path.starts_with("/proc/") &&
                         ::stat(path.c_str(), &file) == 0 &&
                         !machine.sandbox.writable.contains(file.st_dev);
  if (installed) machine.report_installed(path, file);
  machine.refusals.on_exec(thread.process());
  return thread.proceed();
}

Attempt wait_call(Machine& machine, Thread& thread) {
  if (thread.call->woken) return thread.repeat();
  if (thread.call->first) {
    const bool by_id = thread.number() == SYS_waitid;
    Arguments at_once = thread.arguments();
    const bool waits = (at_once.at(by_id ? 3 : 2) & WNOHANG) == 0;
    at_once.at(by_id ? 3 : 2) |= WNOHANG;
    // The child's real CPU time must not show.
    thread.put(std::exchange(at_once.at(by_id ? 4 : 3), 0), rusage{});
    const long result = thread.execute(thread.number(), at_once);
    const bool found = result != 0 || (by_id && thread.get<siginfo_t>(at_once[2]).si_pid != 0);
    if (found) return thread.answer(result);
    if (const std::optional<long> stopped = report_stop(machine, thread))
      return thread.answer(*stopped);
    if (!waits) return thread.answer(0);
  }
  return thread.is_interrupted() ? thread.restart_or_interrupt() : thread.wait_until({});
}

}  // namespace synchrodb::supervisor
