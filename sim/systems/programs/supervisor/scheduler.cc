#include "sim/systems/programs/supervisor/scheduler.h"

#include <sys/syscall.h>

#include <ranges>

#include "sim/systems/programs/supervisor/calls.h"
#include "sim/systems/programs/supervisor/guest/embedded.h"
#include "sim/systems/programs/supervisor/image.h"
#include "sim/systems/programs/supervisor/threads/ptrace.h"

namespace synchrodb::supervisor {
namespace {

// The simulator takes what a slice has sent as sent at its beginning. No link is faster than this,
// so nothing arrives before its sender's clock says that it has left.
constexpr Nanoseconds kSlice = 200 * kMicrosecond;
constexpr Nanoseconds kCostOfStop = kMicrosecond;
// After one stop in so many, the next thread is drawn anew.
constexpr std::uint64_t kStopsPerSwitch = 8;
// Turns the limit of CPU time into one of stops, which is the same in every run.
constexpr Nanoseconds kRealTimeOfStop = 10 * kMicrosecond;
constexpr unsigned kMaxSpins = 40;

bool is_poll(long call) {
  constexpr std::array<long, 8> kPolls{SYS_sched_yield,  SYS_epoll_wait, SYS_epoll_pwait,
                                       SYS_epoll_pwait2, SYS_poll,       SYS_ppoll,
                                       SYS_select,       SYS_pselect6};
  return std::ranges::count(kPolls, call) > 0;
}

}  // namespace

Scheduler::Scheduler(Machine& machine, Description description)
    : machine_(machine),
      description_(std::move(description)),
      streams_(machine.outbox),
      choices_(hash_mix(description_.seed, 1)),
      holds_(machine, hash_mix(description_.seed, 2)),
      debugger_(Debugger::of(machine, description_)) {}

void Scheduler::end() {
  if (debugger_) debugger_->on_end();
}

void Scheduler::take_turn(const Frames& frames) {
  const Frame& last = frames.back();
  Nanoseconds next = kNever;
  if (last.kind == Frame::Kind::kReportFiles) {
    machine_.disk.report();
  } else if (last.kind == Frame::Kind::kKill) {
    machine_.clock.advance(std::max<Nanoseconds>(last.number - machine_.clock.now(), 0));
    machine_.network.close_all();
    machine_.network.table.report_closed_ports(machine_.outbox);
  } else {
    machine_.clock.set(last.number, static_cast<Nanoseconds>(last.id), kSlice);
    machine_.calls.set_time(static_cast<Nanoseconds>(last.token), last.number);
    if (!std::exchange(started_, true)) start_commands();
    machine_.network.tcp.begin_turn();
    for (const Frame& frame : frames) receive(frame);
    holds_.set_breakpoints();
    next = run_slice();
    machine_.calls.flush();
  }
  // What a command has printed last is read only after its end.
  std::stable_partition(machine_.outbox.begin(), machine_.outbox.end(),
                        [](const Frame& frame) { return frame.kind != Frame::Kind::kExited; });
  machine_.outbox.push_back(
      {Frame::Kind::kIdle, static_cast<std::uint64_t>(next), machine_.clock.now(), "", digest_});
}

void Scheduler::start_commands() {
  machine_.booted = machine_.clock.wall();
  std::vector<std::string> environment = description_.environment;
  const auto preload = std::ranges::find_if(
      environment, [](const std::string& variable) { return variable.starts_with("LD_PRELOAD="); });
  (preload == environment.end() ? environment.emplace_back("LD_PRELOAD=") : * preload += ':') +=
      kPreloadPath;
  for (std::size_t i = 0; i < description_.commands.size(); ++i) {
    Thread& thread = machine_.processes.start(
        i, {description_.commands[i], environment, description_.sandbox.directory,
            streams_.programs_ends(), machine_.calls.traces()});
    on_stop(thread, machine_.tracer.await_stop(thread));
  }
}

void Scheduler::receive(const Frame& frame) {
  if (frame.kind == Frame::Kind::kInput) {
    streams_.add_input(frame.data);
  } else if (frame.kind == Frame::Kind::kDiskDone) {
    machine_.disk.on_done(frame);
  } else if (frame.is_of_network()) {
    machine_.network.receive(frame);
  } else if (frame.is_of_holds()) {
    holds_.receive(frame);
  } else if (frame.kind == Frame::Kind::kClosedPort) {
    machine_.network.table.add_closed_port(frame);
  } else if (frame.kind == Frame::Kind::kSignal) {
    for (auto& [id, process] : machine_.processes.all()) {
      if (process.command)
        machine_.processes.send_signal(process, 0, static_cast<int>(frame.number));
    }
  }
}

Nanoseconds Scheduler::run_slice() {
  const Clock& clock = machine_.clock;
  for (;;) {
    machine_.timers.fire_due();
    machine_.network.tcp.fire_due();
    machine_.processes.reap_killed();
    poll_descriptors();
    Nanoseconds next =
        std::min(machine_.timers.next_deadline(), machine_.network.tcp.next_deadline());
    Thread* thread = choose_thread(next);
    if (thread != nullptr && !clock.slice_is_over()) {
      run(*thread);
      continue;
    }
    if (thread != nullptr || machine_.network.tcp.has_more_to_send()) return clock.now();
    if (machine_.processes.notice_signals_of_kernel()) continue;
    if (!machine_.disk.busy()) stops_since_idle_ = 0;
    return next;
  }
}

void Scheduler::poll_descriptors() {
  for (bool forwarded = true; forwarded;) {
    polled_.clear();
    streams_.add_to_poll(polled_);
    polled_.push_back({machine_.network.table.activity().get(), POLLIN, 0});
    const std::size_t own = polled_.size();
    candidates_.clear();
    for (auto& [id, thread] : machine_.processes.threads()) {
      if (!thread.wait.active) continue;
      for (const Wait::File& file : thread.wait.files) {
        polled_.push_back({file.fd.get(), file.events, 0});
        candidates_.push_back(&thread);
      }
    }
    while (::poll(polled_.data(), polled_.size(), 0) < 0) {
      if (errno != EINTR) must(-1, "poll");
    }
    for (std::size_t i = own; i < polled_.size(); ++i) {
      if (polled_[i].revents != 0) candidates_[i - own]->wake();
    }
    forwarded = streams_.forward(polled_) || polled_[own - 1].revents != 0;
    if (polled_[own - 1].revents != 0) machine_.network.notice_closes();
  }
}

Thread* Scheduler::choose_thread(Nanoseconds& next) {
  candidates_.clear();
  for (auto& [id, thread] : machine_.processes.threads()) {
    if (thread.suspended || thread.process().stopped) continue;
    if (!thread.wait.active || machine_.clock.passed(thread.wait.deadline) ||
        std::ranges::any_of(thread.wait.conditions, [](const auto& holds) { return holds(); })) {
      candidates_.push_back(&thread);
    } else {
      next = std::min(next, machine_.clock.when(thread.wait.deadline));
    }
  }
  if (candidates_.empty()) return nullptr;
  if (machine_.clock.slice_is_over()) return candidates_.front();
  for (Thread* thread : candidates_) {
    if (thread->is_main() && std::exchange(thread->process().main_runs_first, false)) return thread;
  }
  return candidates_[choices_.below(candidates_.size())];
}

void Scheduler::run(Thread& thread) {
  thread.wake();
  do {
    if (thread.call && !finish_call(thread)) return;
    if (!on_stop(thread, resume(thread))) return;
  } while (!machine_.clock.slice_is_over() && choices_.below(kStopsPerSwitch) != 0);
}

// A thread's CPU time is the virtual time that passes while it runs.
Stop Scheduler::resume(Thread& thread) {
  Clock& clock = machine_.clock;
  const Nanoseconds began = clock.now();
  clock.set_cpu_times(thread.cpu_time, thread.process().cpu_time);
  thread.noticed_signals = 0;
  const Stop stop = run_to_stop(thread);
  const Nanoseconds used = clock.now() - began + kCostOfStop;
  thread.cpu_time += used;
  thread.process().cpu_time += used;
  return stop;
}

Stop Scheduler::run_to_stop(Thread& thread) {
  holds_.release(thread);
  for (;;) {
    const Stop stop = debugger_ ? debugger_->resume(thread) : machine_.tracer.resume(thread);
    if (stop.kind != Stop::Kind::kBreakpoint) return stop;
    const Holds::Outcome outcome = holds_.on_breakpoint(thread);
    if (outcome == Holds::Outcome::kProgramsOwn) return stop;
    if (outcome == Holds::Outcome::kHeld) return {Stop::Kind::kHeld};
  }
}

bool Scheduler::finish_call(Thread& thread) {
  thread.wait.files.clear();
  thread.wait.conditions.clear();
  const std::size_t told = machine_.outbox.size();
  const Attempt attempt = attempt_call(machine_, thread);
  // Faults strike between turns, and one may come between a file's creation and its first write.
  if (std::ranges::any_of(machine_.outbox | std::views::drop(told), &Frame::changes_name))
    machine_.clock.end_slice();
  if (attempt == Attempt::kWaits) {
    machine_.calls.on_wait(thread);
    if (!std::exchange(thread.call->first, false)) count_stop();
    return false;
  }
  thread.wait.files.clear();
  thread.wait.conditions.clear();
  if (thread.call->answer) machine_.calls.on_return(thread, *thread.call->answer);
  thread.call.reset();
  // It may have signalled, stopped or killed its own process.
  const Process& process = thread.process();
  const bool yields = process.stopped || (process.main_runs_first && !thread.is_main());
  return !machine_.processes.reap_killed() && !yields;
}

void Scheduler::count_stop() {
  if (++stops_since_idle_ > description_.cpu_limit / kRealTimeOfStop) {
    throw GaveUp("is in an endless loop, or needs a higher cpu_limit: it made " +
                 std::to_string(stops_since_idle_ - 1) + " system calls without waiting");
  }
  machine_.clock.advance(kCostOfStop);
}

bool Scheduler::on_stop(Thread& thread, Stop stop) {
  count_stop();
  const long detail = stop.kind == Stop::Kind::kCall ? thread.number() : stop.value;
  for (const long part : {machine_.clock.now(), long{thread.id()}, detail}) {
    digest_ = hash_mix(digest_, static_cast<std::uint64_t>(part));
  }
  if (stop.kind != Stop::Kind::kSpin) thread.spins = 0;
  switch (stop.kind) {
    case Stop::Kind::kCall:
      machine_.calls.add_to_outline(thread, thread.number());
      machine_.calls.on_call(thread, thread.registers);
      thread.call.emplace();
      if (!is_poll(thread.number())) thread.empty_polls = 0;
      return true;
    case Stop::Kind::kSignal:
    case Stop::Kind::kBreakpoint:
      on_signal(thread, stop.value);
      return true;
    case Stop::Kind::kExec:
      machine_.calls.on_exec(thread);
      machine_.processes.on_exec(thread);
      holds_.on_exec(thread.process().id);
      prepare_image(machine_.tracer, thread, machine_.entropy);
      return true;
    case Stop::Kind::kClone:
    case Stop::Kind::kVfork:
      machine_.calls.on_return(thread, stop.value);
      machine_.processes.on_clone(thread, stop.value, stop.kind == Stop::Kind::kVfork);
      if (machine_.processes.find(stop.value) != nullptr)
        holds_.on_fork(thread.process().id, stop.value);
      break;
    case Stop::Kind::kStep:
    case Stop::Kind::kHeld:
      break;
    case Stop::Kind::kSpin:
      on_spin(thread);
      break;
    case Stop::Kind::kDeath:
      if (stop.value == 0 && thread.number() != SYS_exit && !thread.process().command) {
        machine_.refusals.on_success(thread.process());
      }
      machine_.processes.on_death(thread, stop.value);
      break;
  }
  return false;
}

void Scheduler::on_signal(Thread& thread, int signal) {
  if (signal == SIGSEGV && emulate_instruction(machine_.tracer, thread, machine_.clock)) return;
  thread.signal_to_deliver = signal;
  machine_.calls.add_to_outline(thread, -signal);
  machine_.calls.on_signal(thread, signal);
  if (signal == SIGCHLD) {
    auto details = ptrace_get<siginfo_t>(PTRACE_GETSIGINFO, thread.id());
    details.si_utime = details.si_stime = 0;
    ptrace_unless_dying(PTRACE_SETSIGINFO, thread.id(), {}, &details);
  }
}

// To find a spin takes real time, so the others get longer and longer to end it.
void Scheduler::on_spin(Thread& thread) {
  constexpr unsigned kMaxDoublings = 8;
  if (++thread.spins > kMaxSpins) throw GaveUp("is in an endless loop that makes no system call");
  thread.wait_until(
      machine_.clock.after(kMillisecond << std::min(thread.spins - 1, kMaxDoublings)));
}

}  // namespace synchrodb::supervisor
