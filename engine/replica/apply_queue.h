// What consensus has released to the state machine, and the state machine has not begun: committed
// entries, and snapshots to restore between them.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "consensus/effects.h"

namespace synchrodb {

class ApplyQueue {
 public:
  // Empties the lanes `restore` and `apply`.
  void take_from(Effects& effects) {
    if (effects.restore) {
      snapshots_.push_back(*std::exchange(effects.restore, std::nullopt));
      items_.emplace_back();
    }
    for (EntryRef& entry : effects.apply) {
      bytes_ += entry->size();
      items_.push_back(std::move(entry));
    }
    effects.apply.clear();
  }

  std::size_t size() const { return items_.size(); }
  std::size_t bytes() const { return bytes_; }  // of the entries
  bool empty() const { return items_.empty(); }
  // Null where a snapshot stands, and past the end.
  const Entry* entry_at(std::size_t position) const {
    return position < items_.size() ? items_[position].get() : nullptr;
  }

  // Whichever comes first.
  EntryRef pop_entry() {
    bytes_ -= items_.front()->size();
    return pop(items_);
  }
  SnapshotMeta pop_snapshot() {
    items_.pop_front();
    return pop(snapshots_);
  }

 private:
  template <class Item>
  static Item pop(std::deque<Item>& items) {
    Item first = std::move(items.front());
    items.pop_front();
    return first;
  }

  std::deque<EntryRef> items_;  // null: the next of snapshots_
  std::deque<SnapshotMeta> snapshots_;
  std::size_t bytes_ = 0;
};

}  // namespace synchrodb
