// What reading a dump may cost: the work in turns, and the memory within a bound. A few bytes may
// stand for very many elements.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "engine/base/work_budget.h"

namespace synchrodb::rdb {

// Before each element: long work takes turns.
using Step = std::function<void()>;

// For copying a string of this size.
inline void step_over(std::size_t size, const Step& step) {
  for (std::size_t left = WorkBudget::units_of(size); left > 0; --left) step();
}

class Allowance {
 public:
  // Of all strings together, compressed or not.
  static constexpr std::size_t kMostBytes = std::size_t{1} << 30;

  // `step` outlives it.
  explicit Allowance(const Step& step, std::size_t most_bytes = kMostBytes)
      : step_(step), left_(most_bytes) {}

  void step() const { step_(); }
  // For a string of this size. False: that is too much.
  bool take(std::size_t size) {
    const std::size_t cost = sizeof(std::string) + size;
    exceeded_ |= cost > left_;
    if (cost > left_) return false;
    left_ -= cost;
    step_over(size, step_);
    return true;
  }
  bool exceeded() const { return exceeded_; }

 private:
  const Step& step_;
  std::size_t left_;
  bool exceeded_ = false;
};

}  // namespace synchrodb::rdb
