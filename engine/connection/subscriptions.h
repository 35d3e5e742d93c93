// Who listens at this node to what is published (engine/keyspace/published.h): Redis' channels,
// patterns and shard channels.
//
// All messages come in one order, that of the log, at every node, and none is missing while a
// subscriber stays: one that would miss some is told, and must begin anew.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "engine/keyspace/published.h"

namespace synchrodb {

struct Delivery {
  PublishedRef message;
  std::shared_ptr<const std::string> pattern;  // by which it came; null: by its channel
};

// One connection. Leaves before it ends (Subscriptions::leave).
class Subscriber {
 public:
  using Names = std::set<std::string, std::less<>>;

  virtual ~Subscriber() = default;
  // Both are called between fibers and must not park.
  virtual void on_delivery(Delivery delivery) = 0;
  // The node has got its state from another one: what was published meanwhile is missing.
  virtual void on_gap() = 0;

  const Names& names(Topic topic) const { return names_[static_cast<std::size_t>(topic)]; }
  bool subscribed() const;

 private:
  friend class Subscriptions;

  std::array<Names, kTopics> names_;
  std::uint64_t id_ = 0;  // 0: it never had a subscription
};

class Subscriptions {
 public:
  // Above what real use brings, and below what would hurt the node.
  static constexpr std::size_t kMostNames = 100'000;  // of one subscriber and kind
  static constexpr std::size_t kLongestName = std::size_t{1} << 20;
  // Of all names at this node, by bytes_of_name(): every member keeps them.
  static constexpr std::size_t kMaxNameBytes = std::size_t{256} << 20;
  static constexpr std::size_t bytes_of_name(std::string_view name) { return 128 + name.size(); }

  // Told after subscribers() has changed for a name. Must not park.
  std::function<void(Topic, std::string_view)> on_count_changed = [](Topic, std::string_view) {};

  // False: it has that subscription already, or does not have it.
  bool add(Subscriber& subscriber, Topic topic, std::string_view name);
  bool remove(Subscriber& subscriber, Topic topic, std::string_view name);
  void leave(Subscriber& subscriber);

  void deliver(const PublishedRef& message);
  // To all subscribers.
  void tell_gap();

  bool empty() const { return tables_[0].empty() && tables_[1].empty() && tables_[2].empty(); }
  // Whether somebody may hear a message whose channel begins so.
  bool may_hear(std::string_view beginning) const;
  // How many times such a message would be delivered now.
  std::size_t receivers(std::string_view channel, bool sharded) const;
  // Those with subscribers, in alphabetical order, that match the glob pattern.
  std::vector<std::string> names(Topic topic, std::string_view pattern) const;
  void for_each_name(const std::function<void(Topic, std::string_view)>& visit) const;
  std::size_t name_count(Topic topic) const { return of(topic).size(); }
  std::size_t subscribers(Topic topic, std::string_view name) const;
  std::size_t name_bytes() const { return name_bytes_; }

 private:
  // By the subscribers' ids: in the order in which they came.
  using Members = std::map<std::uint64_t, Subscriber*>;
  struct Listened {
    std::shared_ptr<const std::string> name;
    Members members;
  };
  using Table = std::map<std::string, Listened, std::less<>>;

  Table& of(Topic topic) { return tables_[static_cast<std::size_t>(topic)]; }
  const Table& of(Topic topic) const { return tables_[static_cast<std::size_t>(topic)]; }

  std::array<Table, kTopics> tables_;
  std::size_t name_bytes_ = 0;
  std::uint64_t last_id_ = 0;
};

}  // namespace synchrodb
