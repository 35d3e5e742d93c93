// A consumer group of a stream: how far it has read, and which entries its consumers have been
// given and not acknowledged.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "engine/types/pieces.h"
#include "engine/types/stream_id.h"

namespace synchrodb {

// An entry that a consumer was given.
struct PendingEntry {
  std::uint32_t consumer = 0;  // its number
  std::int64_t delivered_ms = 0;
  std::uint64_t deliveries = 1;
  bool operator==(const PendingEntry&) const = default;
};

struct StreamConsumer {
  std::uint32_t number = 0;  // within its group
  std::int64_t seen_ms = 0;
  std::size_t pending = 0;
};

// A consumer's entries are neighbours.
struct OwnedEntry {
  std::uint32_t consumer;
  StreamId id;
  auto operator<=>(const OwnedEntry&) const = default;
};
inline std::uint64_t order_of(const OwnedEntry& entry) {
  return entry.consumer;
}

class ConsumerGroup {
 public:
  using Pending = Pieces<absl::btree_map<StreamId, PendingEntry>>;
  using Owned = Pieces<absl::btree_set<OwnedEntry>>;
  using Consumers = Pieces<absl::btree_map<std::string, StreamConsumer, std::less<>>>;

  // How many entries of the stream it has read, if that is known.
  static constexpr std::int64_t kUnknownCount = -1;

  // Its copies share the name, and the table of a stream's groups refers to it.
  std::shared_ptr<const std::string> shared_name;
  StreamId last_delivered;
  std::int64_t entries_read = kUnknownCount;

  const Pending& pending() const { return pending_; }
  const Owned& owned() const { return owned_; }
  const Consumers& consumers() const { return consumers_; }
  // Null: there is none. This and the next die with a change of the group.
  const StreamConsumer* find(std::string_view consumer) const;
  // Of a consumer that is there.
  const std::string& name_of(std::uint32_t consumer) const;

  // Notes that it was seen; makes it if there is none. Returns its number.
  std::uint32_t see(std::string_view consumer, std::int64_t now_ms);
  // How many entries it had, which wait for nobody any more; nothing if there is no such consumer.
  template <class Step>
  std::optional<std::size_t> remove_consumer(std::string_view consumer, Step&& step);

  // Gives the entry to entry.consumer, whoever had it.
  void give(const StreamId& id, const PendingEntry& entry);
  // False: it was not pending.
  bool acknowledge(const StreamId& id);

  // ---- For Stream.
  std::uint64_t hash() const;
  std::size_t heap_bytes() const;
  // A group is one item, and so is each consumer and each pending entry.
  std::size_t items() const { return 1 + consumers_.size() + pending_.size(); }
  bool restore(std::string_view name, const StreamConsumer& consumer);
  bool restore(const StreamId& id, const PendingEntry& entry);
  std::size_t take_copied() {
    return pending_.take_copied() + owned_.take_copied() + consumers_.take_copied() +
           names_.take_copied();
  }
  bool free_some(std::size_t& limit) {
    return pending_.free_some(limit) && owned_.free_some(limit) && consumers_.free_some(limit) &&
           names_.free_some(limit);
  }

 private:
  void add_consumer(std::string_view name, const StreamConsumer& consumer);
  // A consumer without pending entries.
  void remove_idle(std::string_view name);
  void count_pending(std::uint32_t consumer, std::ptrdiff_t change);

  Pending pending_;
  Owned owned_;
  Consumers consumers_;
  Pieces<absl::btree_map<std::uint32_t, std::string>> names_;
  std::uint64_t consumers_hash_ = 0;
  std::uint64_t pending_hash_ = 0;
  std::size_t name_bytes_ = 0;
};

template <class Step>
std::optional<std::size_t> ConsumerGroup::remove_consumer(std::string_view name, Step&& step) {
  const StreamConsumer* consumer = find(name);
  if (consumer == nullptr) return std::nullopt;
  const std::size_t pending = consumer->pending;
  const std::uint32_t number = consumer->number;
  for (std::size_t i = 0; i < pending; ++i) {
    step();
    const StreamId id = owned_.lower_bound(OwnedEntry{number, {}})->id;
    acknowledge(id);
  }
  remove_idle(name);
  return pending;
}

}  // namespace synchrodb
