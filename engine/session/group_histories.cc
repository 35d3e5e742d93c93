#include "engine/session/group_histories.h"

#include <algorithm>
#include <utility>

namespace synchrodb {

ChangeHistory& GroupHistories::of(GroupId group) {
  while (histories_.size() < group.value) {
    ChangeHistory& added = histories_.emplace_back(max_bytes_);
    added.set_readers(readers_);
    sizes_.push_back(0);
    added.on_news([this, place = histories_.size() - 1] {
      count(place);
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

void GroupHistories::count(std::size_t place) {
  bytes_ -= std::exchange(sizes_[place], histories_[place].bytes());
  bytes_ += sizes_[place];
}

// The largest gives way, so that a busy group does not push out a quiet one.
void GroupHistories::trim() {
  while (bytes_ > max_bytes_) {
    const auto largest =
        static_cast<std::size_t>(std::ranges::max_element(sizes_) - sizes_.begin());
    histories_[largest].forget_oldest();
    count(largest);
  }
}

}  // namespace synchrodb
