#include "engine/scripting/interpreter_pool.h"

#include <absl/cleanup/cleanup.h>

#include <limits>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include "engine/scripting/interpreter.h"

namespace synchrodb {
namespace {

class InterpreterPool {
 public:
  bool reserve(std::size_t most) {
    most_ = most;
    return made_ > 0 || grow();
  }
  bool in_use() const { return idle_.size() < made_; }

  std::unique_ptr<Interpreter> take(WorkBudget* budget) {
    if (budget == nullptr || made_ == 0) {
      // It cannot wait, or there is none to wait for.
      if (idle_.empty() && !grow()) throw std::bad_alloc();
    } else if (!waiting_.empty() || !has_idle()) {
      await_idle(budget);
    }
    std::unique_ptr<Interpreter> taken = std::move(idle_.back());
    idle_.pop_back();
    return taken;
  }
  void requeue(std::unique_ptr<Interpreter> interpreter) {
    idle_.push_back(std::move(interpreter));
  }

 private:
  bool has_idle() { return !idle_.empty() || (made_ < most_ && grow()); }

  bool grow() {
    try {
      idle_.push_back(std::make_unique<Interpreter>());
    } catch (const std::bad_alloc&) {
      return false;
    }
    ++made_;
    return true;
  }

  // In the order of arrival, or a group that runs script after script would starve the others.
  void await_idle(WorkBudget* budget) {
    constexpr std::size_t kUnitsOfWaiting = 1024;
    waiting_.push_back(budget);
    const absl::Cleanup leave = [this, budget] { std::erase(waiting_, budget); };
    while (waiting_.front() != budget || idle_.empty()) budget->worked_here(kUnitsOfWaiting);
  }

  std::vector<std::unique_ptr<Interpreter>> idle_;
  std::vector<const WorkBudget*> waiting_;
  std::size_t made_ = 0;
  std::size_t most_ = std::numeric_limits<std::size_t>::max();
};

thread_local InterpreterPool interpreters;

}  // namespace

bool interpreter_pool::reserve(std::size_t most) {
  return interpreters.reserve(most);
}

bool interpreter_pool::in_use() {
  return interpreters.in_use();
}

Interpreter::Lease::Lease(WorkBudget* budget) : interpreter_(interpreters.take(budget)) {}

Interpreter::Lease::~Lease() {
  interpreters.requeue(std::move(interpreter_));
}

}  // namespace synchrodb
