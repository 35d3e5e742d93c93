// The work budget of a replica's state machine. When a long command has used up a turn, it yields
// to the replica's loop, so that no command, however long, costs the leadership.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "engine/base/work_budget.h"
#include "engine/env/env.h"
#include "engine/state/state_machine.h"

namespace synchrodb {

class CommandBudget final : public WorkBudget {
 public:
  // Sleeps for the given time, then takes one turn of the loop without applying anything.
  using ServeOthers = std::function<void(Duration)>;

  // Both references outlive this.
  CommandBudget(Env& env, GroupId group, const StateMachine& state, ServeOthers serve_others)
      : env_(env), group_(group), state_(state), serve_others_(std::move(serve_others)) {}

  // See Replica::mid_command and Replica::await_gap.
  bool mid_command() const { return mid_command_; }
  bool await_gap(Instant deadline);

  // ---- From the replica's fiber. All but report_work() may park.

  // Before each entry and each read.
  void begin_command();
  // Between two of them: the fibers in await_gap() run.
  void leave_gap();
  // Yields, as one long command would, until `done`.
  void yield_until(const std::function<bool()>& done);
  // Tells the observer of the work since the last call.
  void report_work();

 private:
  void yield() override;
  bool time_slice_is_over() override { return env_.fibers.time_slice_is_over(); }

  Env& env_;
  GroupId group_;
  const StateMachine& state_;
  ServeOthers serve_others_;
  bool mid_command_ = false;
  std::vector<Fiber*> awaiting_gap_;
};

}  // namespace synchrodb
