// Hands on what a group's entries do: keys to the watches, to who waits for them and to who keeps
// them; events and messages to the subscribers.
#pragma once

#include <utility>

#include "engine/connection/group_histories.h"
#include "engine/connection/key_news.h"
#include "engine/connection/key_notifications.h"
#include "engine/connection/subscriptions.h"
#include "engine/connection/tracking.h"
#include "engine/placement/slot_map.h"

namespace synchrodb {

// Who hears of the entries of all groups of a node.
struct ChangeAudience {
  GroupHistories& watches;
  Subscriptions& subscriptions;
  KeyNews& news;
  KeyNotifications& notifications;
  Tracking& tracking;
  // Tracking wants one order. Once a second group has changed anything, entries are numbered as
  // this node applies them, above every index of a log.
  Index last_of_all = {};
};

class GroupListener final : public ChangeListener {
 public:
  // `audience` outlives the listener.
  GroupListener(ChangeAudience& audience, GroupId group)
      : audience_(audience), history_(audience.watches.of(group)), first_(group == kMetaGroup) {}

  void on_changes(const EntryChanges& changes) override {
    history_.on_changes(changes);
    if (changes.too_many || changes.cleared) audience_.news.on_all();
    for (const Change& change : changes.keys) audience_.news.on_change(changes.database, change);
    EntryChanges ordered = changes;
    ordered.index = place_of(changes.index);
    audience_.tracking.on_changes(ordered);
  }
  void on_event(const KeyEvent& event) override { audience_.notifications.tell(event); }
  EventMask wanted_events() const override { return audience_.notifications.wanted(); }
  void on_published(const PublishedRef& message) override {
    audience_.subscriptions.deliver(message);
  }
  void on_replaced(Index applied) override {
    history_.on_replaced(applied);
    audience_.subscriptions.tell_gap();
    audience_.news.on_all();
    audience_.tracking.on_gap(place_of(applied));
  }
  std::size_t most_keys() const override { return history_.most_keys(); }

 private:
  Index place_of(Index index) {
    constexpr Index kAboveLogs{std::uint64_t{1} << 63};
    Index& last = audience_.last_of_all;
    if (first_ && !last) return index;
    // An entry is told once for each database.
    if (std::exchange(entry_, index) == index && place_ == last) return last;
    return place_ = last = last ? last.next() : kAboveLogs;
  }

  ChangeAudience& audience_;
  ChangeHistory& history_;
  bool first_;
  Index entry_;  // the last one that was given a place ...
  Index place_;  // ... and that place
};

}  // namespace synchrodb
