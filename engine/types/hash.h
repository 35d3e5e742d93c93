// Hashes: fields with a value each.
//
// Up to 512 fields, none of whose strings is longer than 64 bytes, are packed and keep the order in
// which they came, as in Redis; beyond that a hash is large and stays so, and its fields are in the
// order of their hashes. A field keeps its place while others come and go, which HSCAN rests on.
#pragma once

#include <absl/container/btree_map.h>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "engine/types/draws.h"
#include "engine/types/name.h"
#include "engine/types/pieces.h"
#include "engine/types/value.h"

namespace synchrodb {

class LargeHash final : public Collection {
 public:
  using Fields = Pieces<absl::btree_map<Name, std::string, NameOrder>>;

  const Fields& fields() const { return fields_; }
  // True if the field is new.
  bool set(std::string_view field, std::string_view value);
  // False if there is none.
  bool erase(std::string_view field);

  Type type() const override { return Type::kHash; }
  std::unique_ptr<Collection> copy() const override { return std::make_unique<LargeHash>(*this); }
  std::size_t size() const override { return fields_.size(); }
  std::size_t heap_bytes() const override;
  std::uint64_t hash() const override { return hash_; }
  std::size_t put(std::size_t first, std::size_t limit, std::string& out) const override;
  bool restore_one(ByteReader& in) override;
  void prefetch(int stage) const override { fields_.prefetch(stage); }
  std::size_t take_copied() override { return fields_.take_copied(); }
  bool free_some(std::size_t& limit) override { return fields_.free_some(limit); }

 private:
  Fields fields_;
  std::uint64_t hash_ = 0;
  std::size_t string_bytes_ = 0;  // what strings take beyond their objects
};

// Reading and writing a value of type kHash, in either form.
namespace hash {

std::size_t size(const Value& hash);
// The views live until the next change.
std::optional<std::string_view> find(const Value& hash, std::string_view field);
bool set(Value& hash, std::string_view field, std::string_view value);
bool erase(Value& hash, std::string_view field);

// Calls visit(field, value) for each, in order.
template <class Visit>
void for_each(const Value& hash, Visit&& visit) {
  if (const Packed* packed = hash.packed()) {
    for (Packed::Place at = packed->begin(); at != packed->end();) {
      const Packed::Place value = packed->next(at);
      visit(packed->at(at), packed->at(value));
      at = packed->next(value);
    }
    return;
  }
  for (const auto& [name, value] : hash.as<LargeHash>().fields()) {
    visit(std::string_view(name.name), std::string_view(value));
  }
}

// The same for the fields with these ranks, in the order of `ranks`.
template <class Visit>
void for_ranks(const Value& hash, std::span<const std::size_t> ranks, Visit&& visit) {
  if (const Packed* packed = hash.packed()) {
    return visit_ranks(*packed, ranks, [&](Packed::Place field) {
      visit(packed->at(field), packed->at(packed->next(field)));
    });
  }
  visit_ranks(hash.as<LargeHash>().fields(), ranks, [&](const auto& field) {
    visit(std::string_view(field.first.name), std::string_view(field.second));
  });
}

}  // namespace hash

}  // namespace synchrodb
