// The keys of a keyspace whose hashes have fields that expire, by the first of those expiries.
//
// Fields must not be removed while their slot is locked, or is on its way to or from another group.
// A key that is due meanwhile is deferred, so that it stands in no other key's way. That is no part
// of the replicated state: a node that restores a snapshot defers the same keys again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string_view>

#include "engine/base/work_budget.h"
#include "engine/keyspace/record.h"

namespace synchrodb {

using SlotFilter = std::function<bool(std::uint16_t slot)>;

class ExpiringHashes {
 public:
  // For a record that has such fields, after and before each of its changes. `hash` is its key's.
  void add(const Record& record, std::uint64_t hash);
  void remove(const Record& record, std::uint64_t hash);

  bool empty() const { return by_time_.empty() && deferred_.empty(); }
  bool has_deferred() const { return !deferred_.empty(); }
  // Of the keys that are not deferred.
  std::optional<std::int64_t> earliest_ms() const;

  // The first key with an expired field in a slot that `may_change`; defers those before it. The
  // view is the record's own. Parks in `budget`, which may be null.
  std::optional<std::string_view> next_due(std::int64_t now_ms, const SlotFilter& may_change,
                                           WorkBudget* budget);
  // Takes back the deferred keys of the slots from `first` to `last` that `may_change`. Parks.
  void resume(std::uint16_t first, std::uint16_t last, const SlotFilter& may_change,
              WorkBudget* budget);

  // Frees at most `limit` entries, and takes them off it; true when nothing is left.
  bool free_some(std::size_t& limit);

  // What one key takes here: a node of three pointers and a colour beside the entry.
  static std::size_t bytes_per_key();

 private:
  struct Entry {
    std::int64_t expiry_ms;
    std::uint64_t hash;
    std::string_view key;  // the record's
    auto operator<=>(const Entry&) const = default;
  };
  struct Deferred {
    std::uint32_t slot;
    Entry entry;
    auto operator<=>(const Deferred&) const = default;
  };

  std::set<Entry> by_time_;
  std::set<Deferred> deferred_;
};

}  // namespace synchrodb
