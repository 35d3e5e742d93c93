#include "sim/operators/watch_drill.h"

#include "engine/base/numbers.h"
#include "sim/base/marks.h"

namespace synchrodb::sim {

void WatchDrill::begin(Client& client) {
  position_ = position_in(client.position(ReadConsistency::kLinearizable).reply);
  seen_.clear();
}

void WatchDrill::go_on_at(Process& process) {
  if (process.replica(kMetaGroup) == nullptr) return;
  const auto completed = [&process](GroupId group) {
    const Replica* replica = process.replica(group);
    return replica != nullptr ? std::optional(replica->completed()) : std::nullopt;
  };
  const auto is_counter = [](std::string_view key) {
    return key.starts_with(SessionDrill::kPrefix);
  };
  WatchCursor cursor(*process.histories(), completed, is_counter, position_);
  if (cursor.fell_behind()) return position_.clear();
  for (WatchCursor::Batch batch; !batch.caught_up;) {
    batch = cursor.next();
    SOMETIMES(!batch.items.empty() && batch.group != kMetaGroup,
              "a watch followed a further group");
    for (const WatchCursor::Batch::Item& item : batch.items) {
      if (item.change != nullptr) judge(*item.change);
    }
  }
  position_ = cursor.position();
}

void WatchDrill::judge(const RememberedChange& change) {
  const std::string counter(change.key);
  if (change.gone) return wrong_("a watch saw " + counter + " deleted, which nobody does");
  const std::int64_t value = parse_integer(change.value).value_or(0);
  const std::string saw = "a watch saw " + counter + " become " + std::to_string(value);
  std::int64_t& before = seen_.try_emplace(counter, value - 1).first->second;
  if (value != before + 1) wrong_(saw + " after " + std::to_string(before));
  before = value;
  const std::uint64_t told = writes_.version_of(counter, value);
  if (told != 0 && told != change.version) {
    wrong_(saw + " at version " + std::to_string(change.version) + ", but its write was told " +
           std::to_string(told));
  }
}

}  // namespace synchrodb::sim
