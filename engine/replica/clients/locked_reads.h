// Reads that have found a slot locked. They are tried again right after the entry that unlocks it:
// the next entry may lock it again.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "engine/placement/transaction_table.h"
#include "engine/replica/clients/lock_queue.h"
#include "engine/replica/clients/pending.h"

namespace synchrodb {

class LockedReads {
 public:
  using Reads = std::vector<PendingReads::Waiting>;

  void add(Instant now, std::uint16_t slot, PendingReads::Waiting read) {
    if (deadline_ == kNever) deadline_ = now + kLockPatience;
    by_slot_[slot].push_back(std::move(read));
    ++size_;
  }
  Reads take_unlocked(const TransactionTable& table) {
    return take_if([&table](std::uint16_t slot) { return !table.locks(slot); });
  }
  // All share one deadline, so a read cannot put it off by going from lock to lock. To refuse one
  // early only costs a round trip.
  Reads take_overdue(Instant now) {
    if (now < deadline_) return {};
    deadline_ = kNever;
    return take_if([](std::uint16_t) { return true; });
  }

  std::size_t size() const { return size_; }
  Instant deadline() const { return deadline_; }

 private:
  template <class Wanted>
  Reads take_if(Wanted wanted) {
    Reads taken;
    for (auto next = by_slot_.begin(); next != by_slot_.end();) {
      const auto at = next++;
      if (!wanted(at->first)) continue;
      for (PendingReads::Waiting& read : at->second) taken.push_back(std::move(read));
      by_slot_.erase(at);
    }
    size_ -= taken.size();
    return taken;
  }

  std::map<std::uint16_t, Reads> by_slot_;
  std::size_t size_ = 0;
  Instant deadline_ = kNever;
};

}  // namespace synchrodb
