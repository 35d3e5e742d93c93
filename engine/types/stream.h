// Streams: entries in the order of their ids, each a list of fields and values, and the groups of
// consumers that share them out among themselves.
//
// A stream has one form, whatever its size, and may be empty: it remembers its last id.
#pragma once

#include <absl/container/btree_map.h>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "engine/types/consumer_group.h"
#include "engine/types/stream_id.h"
#include "engine/types/value.h"

namespace synchrodb {

class Stream final : public Collection {
 public:
  // An entry's fields and values as put_string() writes them, in turn.
  using Entries = Pieces<absl::btree_map<StreamId, std::string>>;
  struct Listed {
    std::shared_ptr<ConsumerGroup> group;
    // group->items(), so that put() finds its place without a cache miss for each group before it.
    std::size_t items = 0;
  };
  // The keys point into the groups, so that a copy of the table copies no name.
  using Groups = absl::btree_map<std::string_view, Listed>;

  // A copy of a stream copies the table of its groups at once.
  static constexpr std::size_t kMaxGroups = 10'000;

  const Entries& entries() const { return entries_; }
  StreamId last_id() const { return last_id_; }
  StreamId greatest_deleted() const { return greatest_deleted_; }
  std::uint64_t entries_added() const { return entries_added_; }
  // Of the first entry; zero if there is none.
  StreamId first_id() const { return entries_.size() > 0 ? entries_.begin()->first : StreamId{}; }

  // `id` is greater than last_id().
  void add(const StreamId& id, std::string fields);
  // False: there is no such entry.
  bool remove(const StreamId& id);
  // Removes the first entry, which is there, to make the stream shorter.
  void trim_first() { take_out(first_id()); }
  void set_last_id(const StreamId& id);
  void set_entries_added(std::uint64_t count);
  void set_greatest_deleted(const StreamId& id);
  // Takes back the last change that it has noted.
  void bring_back(const OldElement& old);

  const Groups& groups() const { return groups_; }
  // Null: there is none.
  const ConsumerGroup* find_group(std::string_view name) const;
  // False: there is one already, or there are kMaxGroups.
  bool add_group(std::string_view name, const StreamId& last_delivered, std::int64_t entries_read);
  // Removes a group that is there. Copies of the stream may share it.
  std::shared_ptr<ConsumerGroup> take_group(std::string_view name);
  // Calls change(ConsumerGroup&) for a group that is there, and returns what that does.
  template <class Change>
  auto change_group(std::string_view name, Change&& change);

  // How many entries were ever added up to this id, if that can still be told; else
  // ConsumerGroup::kUnknownCount.
  std::int64_t entries_up_to(const StreamId& id) const;
  // Whether an entry from `from` on was deleted, and not trimmed, so that nobody can count by ids.
  bool has_gap_from(const StreamId& from) const;

  Type type() const override { return Type::kStream; }
  std::unique_ptr<Collection> copy() const override { return std::make_unique<Stream>(*this); }
  // What makes it up: itself, entries, groups, consumers, pending entries. Never zero.
  std::size_t size() const override { return 1 + entries_.size() + group_items_; }
  std::size_t heap_bytes() const override;
  std::size_t string_bytes() const override { return string_bytes_; }
  std::uint64_t hash() const override;
  std::size_t put(std::size_t first, std::size_t limit, std::string& out) const override;
  bool restore_one(ByteReader& in) override;
  void prefetch(int stage) const override { entries_.prefetch(stage); }
  std::size_t take_copied() override {
    return entries_.take_copied() + std::exchange(copied_in_groups_, 0);
  }
  bool free_some(std::size_t& limit) override;

 private:
  void put_in(const StreamId& id, std::string fields);
  void take_out(const StreamId& id);
  // Before an entry comes (no fields) or goes.
  void note(const StreamId& id, const std::string* fields);
  void count_group(Groups::value_type& named, bool in);
  // For writing: nobody else sees it.
  static ConsumerGroup& own(std::shared_ptr<ConsumerGroup>& group);
  bool restore_head(ByteReader& in);
  bool restore_entry(ByteReader& in);
  bool restore_group(ByteReader& in);
  bool restore_into_group(ByteReader& in, bool consumer);

  Entries entries_;
  StreamId last_id_;
  StreamId greatest_deleted_;
  std::uint64_t entries_added_ = 0;
  Groups groups_;
  std::uint64_t entries_hash_ = 0;
  std::uint64_t groups_hash_ = 0;
  std::size_t string_bytes_ = 0;  // what entries take beyond their objects
  std::size_t group_bytes_ = 0;
  std::size_t group_items_ = 0;
  std::size_t copied_in_groups_ = 0;
};

template <class Change>
auto Stream::change_group(std::string_view name, Change&& change) {
  // Counted in again however the change ends.
  struct Counted {
    Stream& stream;
    Groups::value_type& group;
    ~Counted() {
      stream.copied_in_groups_ += group.second.group->take_copied();
      stream.count_group(group, true);
    }
  };
  note_whole();
  Groups::value_type& group = *groups_.find(name);
  count_group(group, false);
  const Counted counted{*this, group};
  return change(own(group.second.group));
}

namespace stream {

// Whether an entry may hold these bytes: pairs of strings, at least one pair.
bool are_fields(std::string_view bytes);

inline const Stream& of(const Value& value) {
  return value.as<Stream>();
}
inline Stream& of(Value& value) {
  return value.as<Stream>();
}

}  // namespace stream

// Calls visit(id, fields) for the entries within [first, last], backwards from `last` if asked,
// `most` of them (0: all).
template <class Visit>
void for_entries(const Stream& stream, const StreamId& first, const StreamId& last, bool forwards,
                 std::size_t most, Visit&& visit) {
  const Stream::Entries& entries = stream.entries();
  std::size_t visited = 0;
  if (forwards) {
    for (auto at = entries.lower_bound(first); at != entries.end() && at->first <= last; ++at) {
      visit(at->first, std::string_view(at->second));
      if (++visited == most) return;
    }
    return;
  }
  const std::optional<StreamId> behind = last.next();
  auto at = behind ? entries.lower_bound(*behind) : entries.end();
  while (at != entries.begin()) {
    --at;
    if (at->first < first) return;
    visit(at->first, std::string_view(at->second));
    if (++visited == most) return;
  }
}

}  // namespace synchrodb
