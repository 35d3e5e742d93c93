// Tells a thread that spins until another one writes something from a thread that computes.
#pragma once

#include <sys/types.h>
#include <sys/user.h>

#include <cstdint>
#include <map>
#include <vector>

namespace synchrodb::supervisor {

// A thread spins if a round of its loop changes neither its registers nor its memory. It is then
// left at the least of the round's rarest states, which does not depend on when the watching began.
class SpinDetector {
 public:
  enum class Verdict : std::uint8_t { kUndecided, kComputes, kSpins };

  // It finds a round of up to a quarter of `most_steps`.
  SpinDetector(pid_t thread, std::size_t most_steps) : thread_(thread), most_steps_(most_steps) {}

  // Called before each single step.
  Verdict observe(const user_regs_struct& registers);

 private:
  void find_period();

  pid_t thread_;
  std::size_t most_steps_;
  std::vector<std::uint64_t> states_;                // a hash of the registers at each step
  std::map<std::uint64_t, std::size_t> last_steps_;  // by state
  std::size_t period_ = 0;
  std::size_t first_step_ = 0;  // of the round whose memory is compared
  std::uint64_t memory_ = 0;
};

}  // namespace synchrodb::supervisor
