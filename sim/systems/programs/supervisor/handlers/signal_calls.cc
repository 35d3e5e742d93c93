// Sending signals, and waiting for them.
#include <fcntl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/handlers/transfers.h"

namespace synchrodb::supervisor {

// A real signalfd shows the signals of whoever polls it, so the supervisor could not watch it. The
// signals stay pending in the kernel until a read takes them.
struct SignalFile {
  PipeStandIn stand_in;
  std::uint64_t mask = 0;
};

namespace {

// The processes that kill() means by its first argument.
std::vector<Process*> addressees(Machine& machine, const Thread& sender, pid_t target) {
  const pid_t group = target == 0 ? ::getpgid(sender.id()) : -target;
  std::vector<Process*> found;
  for (auto& [id, process] : machine.processes.all()) {
    const bool meant = target > 0     ? id == target
                       : target == -1 ? &process != &sender.process()
                                      : ::getpgid(id) == group;
    if (meant) found.push_back(&process);
  }
  return found;
}

// 0: the descriptor is no pidfd, or its process is gone.
pid_t process_of_pidfd(const Thread& thread) {
  constexpr std::string_view kField = "\nPid:";
  const Fd file = thread.borrow(thread.integer(0));
  const std::string facts = read_file("/proc/self/fdinfo/" + std::to_string(file.get()));
  const std::size_t at = facts.find(kField);
  return at == std::string::npos ? 0 : std::max(std::stoi(facts.substr(at + kField.size())), 0);
}

SignalFile* find_signal_file(const Process& process, const struct stat& file) {
  const auto& own = process.heritage.signal_files;
  const auto found =
      std::ranges::find_if(own, [&](const auto& each) { return each->stand_in.is(file); });
  return found == own.end() ? nullptr : found->get();
}

// Takes a pending signal of the mask. A child's real CPU time must not show.
std::optional<siginfo_t> take_signal(Thread& thread, std::uint64_t mask) {
  struct Request {
    std::uint64_t mask;
    timespec timeout;
  };
  constexpr Address kDetails = kScratchAddress + sizeof(Request);
  thread.put(kScratchAddress, Request{mask, {}});
  if (thread.execute(SYS_rt_sigtimedwait,
                     {kScratchAddress, kDetails, kScratchAddress + offsetof(Request, timeout),
                      sizeof mask}) < 0) {
    return std::nullopt;
  }
  auto details = thread.get<siginfo_t>(kDetails);
  if (details.si_signo == SIGCHLD && details.si_code > 0) details.si_utime = details.si_stime = 0;
  return details;
}

signalfd_siginfo record_of(const siginfo_t& details) {
  signalfd_siginfo record{};
  record.ssi_signo = static_cast<std::uint32_t>(details.si_signo);
  record.ssi_code = details.si_code;
  if (details.si_code != SI_TIMER) {
    record.ssi_pid = static_cast<std::uint32_t>(details.si_pid);
    record.ssi_uid = details.si_uid;
  }
  if (details.si_signo == SIGCHLD && details.si_code > 0) record.ssi_status = details.si_status;
  if (details.si_code == SI_QUEUE || details.si_code == SI_TIMER) {
    record.ssi_int = details.si_value.sival_int;
    record.ssi_ptr = reinterpret_cast<std::uint64_t>(details.si_value.sival_ptr);
  }
  return record;
}

}  // namespace

// The kernel sends the signal where it can, so that the receiver sees who has sent it.
Attempt kill_call(Machine& machine, Thread& thread) {
  const long call = thread.number();
  const bool names_both = call == SYS_tgkill || call == SYS_rt_tgsigqueueinfo;
  const int signal = thread.integer(names_both ? 2 : 1);
  if (names_both || call == SYS_tkill) {
    Thread* target = machine.processes.find_thread(thread.integer(names_both ? 1 : 0));
    const bool done = target != nullptr &&
                      machine.processes.intercept_signal(target->process(), target->id(), signal);
    return done ? thread.answer(0) : thread.proceed();
  }
  const pid_t named = call == SYS_pidfd_send_signal ? process_of_pidfd(thread) : thread.integer(0);
  if (signal < 0 || signal >= NSIG || (call == SYS_pidfd_send_signal && named == 0))
    return thread.proceed();
  const std::vector<Process*> targets = addressees(machine, thread, named);
  // A sender would take the signal for its own process before the main thread could.
  const bool to_own_main = !thread.is_main() && std::ranges::count(targets, &thread.process()) > 0;
  if (targets.size() < 2 && !to_own_main) {
    const bool done =
        !targets.empty() && machine.processes.intercept_signal(*targets[0], 0, signal);
    return done ? thread.answer(0) : thread.proceed();
  }
  for (Process* target : targets) machine.processes.send_signal(*target, 0, signal);
  return thread.answer(0);
}

Attempt pause_call(Machine& /*machine*/, Thread& thread) {
  std::optional<std::uint64_t> mask;
  if (thread.number() == SYS_rt_sigsuspend) mask = thread.get<std::uint64_t>(thread.argument(0));
  thread.may_have_signal = true;  // it may have sent itself one that it had blocked
  return thread.is_interrupted(mask) ? thread.proceed() : thread.wait_until({});
}

Attempt sigtimedwait_call(Machine& machine, Thread& thread) {
  const std::uint64_t due =
      thread.pending_signals() & thread.get<std::uint64_t>(thread.argument(0));
  if (const auto details = due != 0 ? take_signal(thread, due) : std::nullopt) {
    thread.put(thread.argument(1), *details);
    return thread.answer(details->si_signo);
  }
  Deadline& deadline = thread.call->deadline;
  if (thread.call->first && thread.argument(2) != 0) {
    deadline = machine.clock.after(thread.get_duration(thread.argument(2)));
  }
  if (machine.clock.passed(deadline)) return thread.answer(-EAGAIN);
  return thread.is_interrupted() ? thread.answer(-EINTR) : thread.wait_until(deadline);
}

Attempt signalfd_call(Machine& /*machine*/, Thread& thread) {
  auto& own = thread.process().heritage.signal_files;
  const auto mask = thread.get<std::uint64_t>(thread.argument(1));
  long descriptor = thread.integer(0);
  std::erase_if(own, [](const auto& each) { return each->stand_in.is_closed(); });
  if (descriptor == -1) {
    const auto file = std::make_shared<SignalFile>();
    descriptor =
        file->stand_in.open(thread, thread.number() == SYS_signalfd4 ? thread.integer(3) : 0);
    own.push_back(file);
  }
  SignalFile* file =
      find_signal_file(thread.process(), thread.borrow(static_cast<int>(descriptor)).status());
  if (file == nullptr) return thread.answer(-EINVAL);
  file->mask = mask;
  thread.may_have_signal = true;
  return thread.answer(descriptor);
}

void show_signals(Thread& thread) {
  const auto& own = thread.process().heritage.signal_files;
  if (own.empty()) return;
  const std::uint64_t pending = thread.may_have_signal ? thread.pending_signals() : 0;
  thread.may_have_signal = pending != 0;
  for (const auto& file : own) file->stand_in.set_readable((pending & file->mask) != 0);
}

std::optional<long> read_signals(Thread& thread, const struct stat& file,
                                 const std::vector<iovec>& buffers) {
  SignalFile* found = find_signal_file(thread.process(), file);
  if (found == nullptr) return std::nullopt;
  const std::size_t most = size_of(buffers) / sizeof(signalfd_siginfo);
  if (most == 0) return -EINVAL;
  std::string records;
  for (std::size_t count = 0; count < most; ++count) {
    const std::optional<siginfo_t> details = take_signal(thread, found->mask);
    if (!details) break;
    records += bytes_of(record_of(*details));
  }
  found->stand_in.set_readable(false);
  thread.scatter(buffers, 0, records);
  return records.empty() ? -EAGAIN : std::ssize(records);
}

// Only for SIGSEGV, whose handler image.cc may have to restore, and for SIGCHLD.
Attempt sigaction_call(Machine& /*machine*/, Thread& thread) {
  if (thread.argument(1) == 0) return thread.proceed();
  Process::Heritage& heritage = thread.process().heritage;
  const auto action = thread.get<decltype(heritage.segv_action)>(thread.argument(1));
  if (thread.integer(0) == SIGSEGV) heritage.segv_action = action;
  if (thread.integer(0) == SIGCHLD)
    heritage.ignores_stopped_children = (action[1] & SA_NOCLDSTOP) != 0;
  return thread.proceed();
}

// Only for a lock that it waits for, and for the owner who gets SIGIO.
Attempt fcntl_call(Machine& machine, Thread& thread) {
  if (thread.integer(1) == F_SETLKW || thread.integer(1) == F_OFD_SETLKW)
    return record_lock_call(machine, thread);
  machine.processes.expect_signals_of_kernel();
  return thread.proceed();
}

}  // namespace synchrodb::supervisor
