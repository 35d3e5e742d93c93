#include "engine/session/group_histories.h"

#include <algorithm>

namespace synchrodb {

ChangeHistory& GroupHistories::of(GroupId group) {
  while (histories_.size() < group.value) {
    ChangeHistory& added = histories_.emplace_back(max_bytes_);
    added.set_readers(readers_);
    added.on_news([this] {
      trim();
      news_();
    });
  }
  return histories_[group.value - 1];
}

void GroupHistories::set_readers(std::size_t count) {
  readers_ = count;
  for (ChangeHistory& history : histories_) history.set_readers(count);
}

// The largest gives way, so that a busy group does not push out a quiet one.
void GroupHistories::trim() {
  std::size_t bytes = 0;
  for (const ChangeHistory& history : histories_) bytes += history.bytes();
  while (bytes > max_bytes_) {
    bytes -= std::ranges::max_element(histories_, {}, &ChangeHistory::bytes)->forget_oldest();
  }
}

}  // namespace synchrodb
