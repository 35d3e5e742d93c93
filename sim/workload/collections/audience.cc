#include "sim/workload/collections/audience.h"

#include <algorithm>
#include <utility>

#include "sim/base/marks.h"

namespace synchrodb::sim {

NodeSubscriber::NodeSubscriber(NodeId node, GroupId group, ChangeListener* next)
    : node_(node), group_(group), next_(next) {
  subscriptions_.add(*this, Topic::kPattern, "c*");
  subscriptions_.add(*this, Topic::kChannel, "other");
}

void NodeSubscriber::on_applied(Index index) {
  Stretch& stretch = stretches_.back();
  if (!stretch.first) stretch.first = index;
  stretch.last = index;
}

void NodeSubscriber::on_changes(const EntryChanges& changes) {
  if (next_ != nullptr) next_->on_changes(changes);
}

void NodeSubscriber::on_published(const PublishedRef& message) {
  subscriptions_.deliver(message);
  if (next_ != nullptr) next_->on_published(message);
}

void NodeSubscriber::on_event(const KeyEvent& event) {
  if (next_ != nullptr) next_->on_event(event);
}

EventMask NodeSubscriber::wanted_events() const {
  return next_ != nullptr ? next_->wanted_events() : ChangeListener::wanted_events();
}

std::size_t NodeSubscriber::most_keys() const {
  return next_ != nullptr ? next_->most_keys() : ChangeListener::most_keys();
}

void NodeSubscriber::on_replaced(Index applied) {
  if (next_ != nullptr) next_->on_replaced(applied);
  subscriptions_.tell_gap();
}

void NodeSubscriber::on_delivery(Delivery delivery) {
  stretches_.back().heard.push_back(std::move(delivery.message));
}

void NodeSubscriber::on_gap() {
  SOMETIMES(!stretches_.back().heard.empty(), "a subscriber was told that it had missed messages");
  stretches_.emplace_back();
}

std::optional<std::string> NodeSubscriber::judge(const std::vector<PlacedWrite>& writes,
                                                 Index horizon) const {
  const std::string who = "the subscriber at n" + std::to_string(node_.value);
  for (const Stretch& stretch : stretches_) {
    auto heard = stretch.heard.begin();
    auto write = std::partition_point(writes.begin(), writes.end(), [&](const PlacedWrite& one) {
      return one.index < stretch.first;
    });
    for (; write != writes.end() && write->index <= stretch.last; ++write) {
      for (const Argv& argv : write->commands) {
        if (argv[0] != "PUBLISH" || write->group != group_) continue;
        const bool silence = heard == stretch.heard.end();
        if (silence || **heard != PublishedMessage{argv[1], argv[2]}) {
          return who + " heard " + (silence ? "nothing" : (*heard)->text) + " instead of " +
                 spell({argv}) + " at index " + std::to_string(write->index.value);
        }
        ++heard;
      }
    }
    if (heard != stretch.heard.end() && stretch.last < horizon) {
      return who + " heard " + (*heard)->text + " once too often";
    }
  }
  return std::nullopt;
}

}  // namespace synchrodb::sim
