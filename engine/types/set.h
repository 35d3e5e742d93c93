// Sets of strings.
//
// Up to 512 members that are all integers are packed in ascending order, as in Redis; up to 128
// short ones of any kind are packed in the order in which they came. A set that has grown beyond
// that is large and stays so, with its members in the order of their hashes.
#pragma once

#include <absl/container/btree_set.h>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/env/hash_map.h"
#include "engine/types/draws.h"
#include "engine/types/name.h"
#include "engine/types/pieces.h"
#include "engine/types/value.h"

namespace synchrodb {

class LargeSet final : public Collection {
 public:
  using Members = Pieces<absl::btree_set<Name, NameOrder>>;

  const Members& members() const { return members_; }
  // False if it is there already, or not there.
  bool add(std::string_view member);
  bool remove(std::string_view member);

  Type type() const override { return Type::kSet; }
  std::unique_ptr<Collection> copy() const override { return std::make_unique<LargeSet>(*this); }
  std::size_t size() const override { return members_.size(); }
  std::size_t heap_bytes() const override;
  std::size_t string_bytes() const override { return string_bytes_; }
  std::uint64_t hash() const override { return hash_; }
  std::size_t put(std::size_t first, std::size_t limit, std::string& out) const override;
  bool restore_one(ByteReader& in) override;
  void prefetch(int stage) const override { members_.prefetch(stage); }
  std::size_t take_copied() override { return members_.take_copied(); }
  bool free_some(std::size_t& limit) override { return members_.free_some(limit); }

 private:
  Members members_;
  std::uint64_t hash_ = 0;
  std::size_t string_bytes_ = 0;  // what strings take beyond their objects
};

// Reading and writing a value of type kSet, in any form.
namespace set {

bool contains(const Value& set, std::string_view member);
bool add(Value& set, std::string_view member);
bool remove(Value& set, std::string_view member);

// As contains(), for many questions: a packed set, which that searches from its start, gets an
// index.
class Probe {
 public:
  // The set outlives the probe, and does not change. Null: an empty one.
  explicit Probe(const Value* set) : set_(set) {}
  bool contains(std::string_view member) const;

 private:
  const Value* set_;
  mutable std::size_t asked_ = 0;
  mutable std::unique_ptr<HashMap<std::string_view, char>> index_;
};

// Makes the set that add() would make of different members, without searching while they are
// integers.
class Builder {
 public:
  void add(std::string_view member);
  Value finish();

 private:
  void pack_integers();

  std::vector<std::int64_t> integers_;  // the first members, which `set_` has yet to get
  Value set_ = Value::empty(Type::kSet);
};

// Calls visit(member) for each, in order, until it returns false.
template <class Visit>
void for_each(const Value& set, Visit&& visit) {
  if (const Packed* packed = set.packed()) {
    for (Packed::Place at = packed->begin(); at != packed->end(); at = packed->next(at)) {
      if (!visit(packed->at(at))) return;
    }
    return;
  }
  for (const Name& member : set.as<LargeSet>().members()) {
    if (!visit(std::string_view(member.name))) return;
  }
}
// For the members with these ranks, in the order of `ranks`.
template <class Visit>
void for_ranks(const Value& set, std::span<const std::size_t> ranks, Visit&& visit) {
  if (const Packed* packed = set.packed()) {
    return visit_ranks(*packed, ranks, [&](Packed::Place at) { visit(packed->at(at)); });
  }
  visit_ranks(set.as<LargeSet>().members(), ranks,
              [&](const Name& member) { visit(std::string_view(member.name)); });
}

}  // namespace set

}  // namespace synchrodb
