#include "engine/connection/group_histories.h"

#include <algorithm>
#include <utility>

namespace synchrodb {

ChangeHistory& GroupHistories::of(GroupId group) {
  while (histories_.size() < group.value) {
    ChangeHistory& added = histories_.emplace_back(max_bytes_);
    added.set_readers(readers_);
    added.number_by(arrivals_);
    extents_.emplace_back();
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
  const ChangeHistory& history = histories_[place];
  bytes_ = bytes_ - extents_[place].bytes + history.bytes();
  extents_[place] = {history.bytes(), history.oldest_arrival()};
}

// The oldest entry goes, so that the newest have at least half of the budget whichever group they
// are of. The other half is shared out evenly, so that a busy group does not push out a quiet one.
void GroupHistories::trim() {
  const std::size_t reserved = max_bytes_ / 2 / histories_.size();
  const auto rank = [reserved](const Extent& one) {
    return std::pair(one.bytes <= reserved, one.oldest_arrival);
  };
  while (bytes_ > max_bytes_) {
    const auto place =
        static_cast<std::size_t>(std::ranges::min_element(extents_, {}, rank) - extents_.begin());
    histories_[place].forget_oldest();
    count(place);
  }
}

}  // namespace synchrodb
