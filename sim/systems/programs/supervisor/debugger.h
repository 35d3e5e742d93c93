// Lets gdb watch the programs of a machine. It stands between the scheduler and the tracer, and the
// scheduler hears of no breakpoint or step, so the run stays the same.
//
// To go backwards it has the run replayed twice: once to find the position, and once to halt there.
#pragma once

#include <map>
#include <optional>

#include "sim/systems/programs/supervisor/gdb/gdb_server.h"
#include "sim/systems/programs/supervisor/machine.h"

namespace synchrodb::supervisor {

class Debugger {
 public:
  // Nothing: this life of this machine is not debugged. `machine` outlives the debugger.
  static std::optional<Debugger> of(Machine& machine, const Description& description);

  // As Tracer::resume(). Throws GaveUp for a replay.
  Stop resume(Thread& thread);
  // The machine is about to be killed.
  void on_end();

 private:
  using Goal = Session::Goal;

  Debugger(Machine& machine, const Description& description, Session session);

  bool debugs(const Thread& thread) const;
  bool is_replaying() const { return session_.goal != Goal::kNone; }
  // Whether the thread that runs is on its way to the position of a replay.
  bool is_on_route() const { return is_replaying() && here_.resume == session_.position.resume; }
  bool is_at_position() const;
  void halt_before_running(const Thread& thread);
  void break_in(const Thread& thread);
  bool must_step(const Thread& thread) const;
  // Nothing: the thread has made its step, or has come to a breakpoint.
  std::optional<Stop> step(Thread& thread);
  std::optional<Stop> run_to_breakpoint(Thread& thread);
  Breakpoints breakpoints_for(const Thread& thread) const;
  void on_progress(const Thread& thread, bool has_stepped);
  void arrive(const Thread* thread);
  GdbServer::View view_of(const Thread* thread, int signal, std::string_view reason);
  void halt(const Thread* thread, int signal, std::string_view reason = "");
  void obey(const GdbServer::View& view);
  [[noreturn]] void rewind(Goal goal, const Position& position);

  Machine& machine_;
  int session_file_;
  Session session_;
  GdbServer server_;
  GdbServer::Order order_;
  Position here_;
  std::size_t legs_done_ = 0;      // of the route to the session's position
  std::optional<Position> found_;  // the latest that a search has passed
  // The breakpoints at which threads stand, and which they must step over.
  std::map<pid_t, Address> reached_;
};

}  // namespace synchrodb::supervisor
