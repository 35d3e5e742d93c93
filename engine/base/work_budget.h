// Long work in turns.
//
// A command may visit millions of keys. It counts what it does, and every kWorkPerTurn units pauses
// for as long as all others of the node need for their turn: a node that computes goes on sending
// heartbeats and answering them. What is counted depends on the command and the keys alone, never
// on a clock, so that a simulated run is the same each time.
//
// On a real machine a unit may take ten times as long as it should, as when a hypervisor has to
// supply each fresh page. There a turn also ends with its time slice.
//
// Whoever reads the keys meanwhile would see half a command: see Replica::mid_command().
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

namespace synchrodb {

class WorkBudget {
 public:
  virtual ~WorkBudget() = default;

  // So many bytes of a value are copied into fresh memory in the time that a lookup takes.
  static constexpr std::size_t kBytesPerUnit = 256;
  // Of visiting and copying a value or an element.
  static constexpr std::size_t units_of(std::size_t bytes) { return 1 + bytes / kBytesPerUnit; }

  // `units`: one for each key that is looked up or visited.
  void worked(std::size_t units = 1) {
    untaken_ += units;
    done_ += units;
    if (done_ >= next_check_) [[unlikely]] {
      yield_if_due();
    }
  }
  // The same for work that others of the group may not have, such as copying what a snapshot
  // shares: nothing but pauses may depend on it.
  virtual void worked_here(std::size_t units) { worked(units); }
  // So many elements of shared pieces were copied for a write. Never pauses.
  virtual void note_unshared(std::size_t /*elements*/) {}

 protected:
  // About a millisecond, of lookups that wait for the memory.
  static constexpr std::size_t kWorkPerTurn = 4096;

  // Others have their turn. Parks.
  virtual void yield() = 0;
  // True: pause now. Replicas disagree on this, so nothing but pauses may depend on it.
  virtual bool time_slice_is_over() { return false; }

  // The units since the last call.
  std::size_t take_work() { return std::exchange(untaken_, 0); }
  // The next pause comes after so many units.
  void yield_after(std::size_t units) { done_ = kWorkPerTurn - units; }

 private:
  static constexpr std::size_t kWorkPerCheck = 256;

  void yield_if_due() {
    const bool due = done_ >= kWorkPerTurn || time_slice_is_over();
    if (due) done_ = 0;
    next_check_ = std::min(done_ + kWorkPerCheck, kWorkPerTurn);
    if (due) yield();
  }

  std::size_t done_ = 0;  // in this turn
  std::size_t next_check_ = kWorkPerCheck;
  std::size_t untaken_ = 0;
};

}  // namespace synchrodb
