// A subscriber to all channels at every node. It must hear each message that its node applies, once
// and in the order of its group's log, or be told that it has missed some.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "engine/connection/subscriptions.h"
#include "engine/keyspace/changes.h"
#include "sim/workload/collections/replay.h"

namespace synchrodb::sim {

// Subscribed to one group, for one life of a node's process.
class NodeSubscriber final : public ChangeListener, private Subscriber {
 public:
  // `next` is told everything too, while the process lives; null: nobody is.
  explicit NodeSubscriber(NodeId node, GroupId group, ChangeListener* next = nullptr);
  NodeSubscriber(const NodeSubscriber&) = delete;
  NodeSubscriber& operator=(const NodeSubscriber&) = delete;

  // The node has applied this entry, and delivered its messages.
  void on_applied(Index index);
  // The first message that is missing or out of place. `writes`: all that took effect,
  // before `horizon`, by index.
  std::optional<std::string> judge(const std::vector<PlacedWrite>& writes,
                                   Index horizon = kNoHorizon) const;

 private:
  // From one gap to the next.
  struct Stretch {
    Index first;
    Index last;
    std::vector<PublishedRef> heard;
  };

  void on_changes(const EntryChanges& changes) override;
  void on_replaced(Index applied) override;
  void on_published(const PublishedRef& message) override;
  void on_event(const KeyEvent& event) override;
  EventMask wanted_events() const override;
  std::size_t most_keys() const override;
  void on_delivery(Delivery delivery) override;
  void on_gap() override;

  NodeId node_;
  GroupId group_;
  ChangeListener* next_;
  Subscriptions subscriptions_;
  std::vector<Stretch> stretches_{1};
};

using Audience = std::deque<NodeSubscriber>;

}  // namespace synchrodb::sim
