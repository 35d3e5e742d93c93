#pragma once

#include <cstddef>
#include <utility>

#include "engine/base/work_budget.h"

namespace synchrodb::testing {

class PauseCount final : public WorkBudget {
 public:
  // How many there were since the last call.
  std::size_t take() { return std::exchange(pauses_, 0); }

 private:
  void yield() override { ++pauses_; }
  std::size_t pauses_ = 0;
};

}  // namespace synchrodb::testing
