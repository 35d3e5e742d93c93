// When the fields of one hash expire, by field and by time. Copies share pieces, as those of the
// hash do.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "engine/types/expiry.h"
#include "engine/types/name.h"
#include "engine/types/pieces.h"

namespace synchrodb {

// `Bytes` is a string in the index, and a view for a lookup.
template <class Bytes>
struct TimedField {
  std::size_t text_bytes() const { return field.size(); }

  std::int64_t expiry_ms;  // not negative
  Bytes field;
};

template <class Bytes>
std::uint64_t order_of(const TimedField<Bytes>& timed) {
  return static_cast<std::uint64_t>(timed.expiry_ms);
}

struct TimedFieldOrder {
  using is_transparent = void;
  template <class A, class B>
  bool operator()(const A& a, const B& b) const {
    if (a.expiry_ms != b.expiry_ms) return a.expiry_ms < b.expiry_ms;
    return std::string_view(a.field) < std::string_view(b.field);
  }
};

class FieldExpiries {
 public:
  using ByField = Pieces<absl::btree_map<Name, std::int64_t, NameOrder>>;

  const ByField& by_field() const { return by_field_; }
  std::size_t size() const { return by_field_.size(); }
  // kNoExpiry if the field has none.
  std::int64_t of(const NameRef& field) const;
  // These two need at least one field.
  const TimedField<std::string>& first() const { return *by_time_.begin(); }
  const TimedField<std::string>& last() const { return *--by_time_.end(); }
  // How many fields have expired by then.
  std::size_t count_past(std::int64_t now_ms) const;

  // The field must have no expiry yet, or have one.
  void add(const NameRef& field, std::int64_t expiry_ms);
  void remove(const NameRef& field);

  // These four are as Collection's.
  std::uint64_t hash() const { return hash_; }
  std::size_t heap_bytes() const;
  std::size_t take_copied() { return by_field_.take_copied() + by_time_.take_copied(); }
  bool free_some(std::size_t& limit) {
    return by_field_.free_some(limit) && by_time_.free_some(limit);
  }

 private:
  ByField by_field_;
  Pieces<absl::btree_set<TimedField<std::string>, TimedFieldOrder>> by_time_;
  std::uint64_t hash_ = 0;
  std::size_t name_bytes_ = 0;  // what the names in one index take beyond their objects
};

}  // namespace synchrodb
