#pragma once

#include <cstddef>
#include <utility>

#include "engine/base/turns.h"

namespace synchrodb::testing {

class PauseCount final : public Turns {
 public:
  // How many there were since the last call.
  std::size_t take() { return std::exchange(pauses_, 0); }

 private:
  void pause() override { ++pauses_; }
  std::size_t pauses_ = 0;
};

}  // namespace synchrodb::testing
