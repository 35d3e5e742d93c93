// The committed entries that consensus has released, and the state machine has not begun.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "consensus/effects.h"

namespace synchrodb {

class ApplyQueue {
 public:
  // Empties the lane `apply`.
  void take_from(Effects& effects) {
    for (EntryRef& entry : effects.apply) {
      bytes_ += entry->size();
      entries_.push_back(std::move(entry));
    }
    effects.apply.clear();
  }

  std::size_t size() const { return entries_.size(); }
  std::size_t bytes() const { return bytes_; }
  bool empty() const { return entries_.empty(); }
  // Null past the end.
  const Entry* entry_at(std::size_t position) const {
    return position < entries_.size() ? entries_[position].get() : nullptr;
  }

  EntryRef pop_entry() {
    EntryRef first = std::move(entries_.front());
    entries_.pop_front();
    bytes_ -= first->size();
    return first;
  }

 private:
  std::deque<EntryRef> entries_;
  std::size_t bytes_ = 0;
};

}  // namespace synchrodb
