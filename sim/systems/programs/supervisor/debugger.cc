#include "sim/systems/programs/supervisor/debugger.h"

#include <algorithm>
#include <filesystem>
#include <format>
#include <ranges>

#include "sim/systems/programs/supervisor/threads/code_memory.h"
#include "sim/systems/programs/supervisor/threads/ptrace.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::string_view kAtBreakpoint = "swbreak:;";
constexpr std::string_view kNoHistory = "replaylog:begin;";

std::string program_of(const Process& process) {
  std::error_code gone;
  return std::filesystem::read_symlink(std::format("/proc/{}/exe", process.id), gone);
}

bool is_of_crash(int signal) {
  return std::ranges::contains(std::array{SIGILL, SIGABRT, SIGBUS, SIGFPE, SIGSEGV}, signal);
}

}  // namespace

std::optional<Debugger> Debugger::of(Machine& machine, const Description& description) {
  if (!description.debugging) return std::nullopt;
  Session session = Session::read(description.debugging->session);
  if (session.rewinds) throw GaveUp("is replayed for gdb");
  if (session.goal == Goal::kMoment) session.life = description.sandbox.life;
  if (session.goal == Goal::kNone || session.machine != description.sandbox.number ||
      session.life != description.sandbox.life) {
    return std::nullopt;
  }
  return Debugger(machine, description, std::move(session));
}

Debugger::Debugger(Machine& machine, const Description& description, Session session)
    : machine_(machine),
      session_file_(description.debugging.value().session),
      session_(std::move(session)),
      server_(description.debugging.value().connection) {}

bool Debugger::debugs(const Thread& thread) const {
  return order_.kind != GdbServer::Order::Kind::kLeave && !session_.program.empty() &&
         program_of(thread.process()) == session_.program;
}

bool Debugger::is_at_position() const {
  return here_.resume > session_.position.resume ||
         (is_on_route() && legs_done_ == session_.position.route.size());
}

Stop Debugger::resume(Thread& thread) {
  here_ = {here_.resume + 1, {}};
  halt_before_running(thread);
  while (debugs(thread)) {
    const bool steps = must_step(thread);
    if (const std::optional<Stop> stop = steps ? step(thread) : run_to_breakpoint(thread))
      return *stop;
    on_progress(thread, steps);
  }
  return machine_.tracer.resume(thread);
}

void Debugger::halt_before_running(const Thread& thread) {
  if (session_.goal == Goal::kMoment) {
    const bool is_meant = session_.thread == 0 || session_.thread == thread.id();
    if (is_meant && machine_.calls.time() >= session_.time && !thread.process().is_starting)
      break_in(thread);
  } else if (is_replaying()) {
    if (is_at_position()) arrive(&thread);
  } else if (!debugs(thread)) {
    return;
  } else if (is_of_crash(thread.signal_to_deliver)) {
    halt(&thread, thread.signal_to_deliver);
  } else if (thread.number() == SYS_exit_group && thread.process().command) {
    server_.tell(std::format("The program is about to exit with status {}.", thread.integer(0)));
    halt(&thread, 0);
  } else if (order_.stepping != 0 && machine_.processes.find_thread(order_.stepping) == nullptr) {
    server_.tell("The thread has ended.");
    halt(&thread, 0);
  } else if (server_.is_interrupted()) {
    halt(&thread, SIGINT);
  }
}

// A server is often started by a script, so the busiest process is taken for it.
void Debugger::break_in(const Thread& thread) {
  const auto processes = machine_.processes.all() | std::views::values;
  const Process& busiest = *std::ranges::max_element(processes, {}, &Process::cpu_time);
  session_.program = program_of(session_.thread != 0 ? thread.process() : busiest);
  session_.goal = Goal::kNone;
  session_.write(session_file_);
  server_.send(std::format("{} {}\n", machine_.calls.time(), session_.program));
  const int signal = thread.signal_to_deliver;
  obey(view_of(&thread, is_of_crash(signal) ? signal : 0, ""));
}

void Debugger::on_end() {
  if (session_.program.empty() || order_.kind == GdbServer::Order::Kind::kLeave) return;
  here_ = {here_.resume + 1, {}};
  if (is_replaying()) {
    arrive(nullptr);
  } else {
    server_.tell("The machine is about to be stopped, by a fault or by the end of the run.");
    halt(nullptr, 0);
  }
  if (order_.kind != GdbServer::Order::Kind::kLeave) server_.report_end();
}

// ---- Running.

bool Debugger::must_step(const Thread& thread) const {
  const auto reached = reached_.find(thread.id());
  if (reached != reached_.end() && reached->second == thread.registers.rip) return true;
  if (!is_on_route()) return order_.stepping == thread.id();
  const std::vector<Address>& route = session_.position.route;
  const bool is_last = legs_done_ + 1 == route.size();
  return route.at(legs_done_) == Position::kStep ||
         (is_last && session_.goal == Goal::kLastInstruction &&
          route.back() != thread.registers.rip);
}

std::optional<Stop> Debugger::step(Thread& thread) {
  if (session_.goal == Goal::kLastInstruction && is_on_route()) found_ = here_;
  const Stop stop = machine_.tracer.step(thread);
  if (stop.kind != Stop::Kind::kStep) return stop;
  reached_.erase(thread.id());
  return std::nullopt;
}

Breakpoints Debugger::breakpoints_for(const Thread& thread) const {
  if (!order_.others_halt) return {};
  Breakpoints wanted = session_.breakpoints;
  std::erase_if(wanted, [&](const auto& each) {
    return !is_same_code(bytes_of(each.second), bytes_of(code_at(thread.id(), each.first)));
  });
  if (is_on_route()) wanted[session_.position.route.at(legs_done_)];
  return wanted;
}

// Breakpoints are in memory only while a thread runs, so nothing else must know of them.
std::optional<Stop> Debugger::run_to_breakpoint(Thread& thread) {
  const CodeMemory memory(thread.id());
  std::map<Address, std::string> replaced;
  for (const auto& [address, code] : breakpoints_for(thread)) {
    replaced[address] = memory.read(address, 1);
    memory.write(address, kInt3);
  }
  const auto remove_from = [&](const CodeMemory& holder) {
    for (const auto& [address, byte] : replaced) {
      if (holder.read(address, 1).starts_with(kInt3)) holder.write(address, byte);
    }
  };
  const Stop stop = machine_.tracer.resume(thread);
  remove_from(memory);
  if (stop.kind == Stop::Kind::kClone) remove_from(CodeMemory(stop.value));
  if (stop.kind != Stop::Kind::kBreakpoint || !replaced.contains(thread.registers.rip - 1))
    return stop;
  reached_[thread.id()] = --thread.registers.rip;
  Tracer::set_registers(thread, thread.registers);
  return std::nullopt;
}

void Debugger::on_progress(const Thread& thread, bool has_stepped) {
  const Address address = thread.registers.rip;
  here_.route.push_back(has_stepped ? Position::kStep : address);
  if (!is_replaying()) {
    if (!has_stepped) return halt(&thread, SIGTRAP, kAtBreakpoint);
    if (order_.stepping == thread.id()) halt(&thread, SIGTRAP);
    return;
  }
  if (is_on_route() && session_.position.route.at(legs_done_) == here_.route.back()) ++legs_done_;
  if (is_at_position()) return arrive(&thread);
  // A thread that steps passes a breakpoint without a trap.
  const bool counts = !has_stepped || (is_on_route() && must_step(thread));
  if (session_.goal == Goal::kLastBreakpoint && counts && session_.breakpoints.contains(address))
    found_ = here_;
}

// ---- Halting.

void Debugger::arrive(const Thread* thread) {
  if (found_) rewind(Goal::kPosition, *found_);
  const bool has_searched = std::exchange(session_.goal, Goal::kNone) != Goal::kPosition;
  session_.write(session_file_);
  if (has_searched) return halt(thread, SIGTRAP, kNoHistory);
  const bool is_breakpoint =
      thread != nullptr && session_.breakpoints.contains(thread->registers.rip);
  halt(thread, SIGTRAP, is_breakpoint ? kAtBreakpoint : "");
}

GdbServer::View Debugger::view_of(const Thread* thread, int signal, std::string_view reason) {
  GdbServer::View view{{}, 0, signal, reason, machine_.calls.time(), session_.breakpoints};
  for (const auto& [id, each] : machine_.processes.threads()) {
    if (!debugs(each)) continue;
    view.threads.push_back(&each);
    if (view.halted == 0 || &each == thread) view.halted = id;
  }
  return view;
}

void Debugger::halt(const Thread* thread, int signal, std::string_view reason) {
  const GdbServer::View view = view_of(thread, signal, reason);
  if (view.threads.empty()) return;
  server_.report_halt(view);
  obey(view);
}

void Debugger::obey(const GdbServer::View& view) {
  using Kind = GdbServer::Order::Kind;
  for (order_ = server_.serve(view); order_.kind == Kind::kStepBack; order_ = server_.serve(view)) {
    if (!here_.route.empty()) rewind(Goal::kLastInstruction, here_);
    server_.tell("Only reverse-continue goes back over a system call.");
    server_.report_halt({{}, view.halted, SIGTRAP, kNoHistory, view.time, view.breakpoints});
  }
  if (order_.kind == Kind::kRunBack) rewind(Goal::kLastBreakpoint, here_);
}

void Debugger::rewind(Goal goal, const Position& position) {
  session_.goal = goal;
  session_.position = position;
  session_.rewinds = true;
  session_.write(session_file_);
  throw GaveUp("is replayed for gdb");
}

}  // namespace synchrodb::supervisor
