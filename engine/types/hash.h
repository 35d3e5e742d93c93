// Hashes: fields with a value each.
//
// Up to 512 fields, none of whose strings is longer than 64 bytes, are packed and keep the order in
// which they came, as in Redis; beyond that a hash is large and stays so, and its fields are in the
// order of their hashes. A field keeps its place while others come and go, which HSCAN rests on.
//
// A hash also becomes large when a field gets an expiry, as in Valkey. An expired field stays here
// until the keyspace removes it; readers pass over it with ExpiredFields.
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
#include "engine/types/field_expiries.h"
#include "engine/types/name.h"
#include "engine/types/pieces.h"
#include "engine/types/value.h"

namespace synchrodb {

class LargeHash final : public Collection {
 public:
  using Fields = Pieces<absl::btree_map<Name, std::string, NameOrder>>;

  LargeHash() = default;
  LargeHash(const LargeHash& other);
  LargeHash& operator=(const LargeHash&) = delete;

  const Fields& fields() const { return fields_; }
  // Null while no field has an expiry.
  const FieldExpiries* expiries() const { return expiries_.get(); }
  // Keeps the field's expiry. True if the field is new.
  bool set(std::string_view field, std::string_view value);
  // Of a field that is there. kNoExpiry removes the expiry.
  void set_expiry(std::string_view field, std::int64_t expiry_ms);
  // False if there is none.
  bool erase(std::string_view field);

  Type type() const override { return Type::kHash; }
  std::unique_ptr<Collection> copy() const override { return std::make_unique<LargeHash>(*this); }
  std::size_t size() const override { return fields_.size(); }
  std::size_t heap_bytes() const override;
  std::size_t string_bytes() const override { return string_bytes_; }
  std::uint64_t hash() const override { return hash_ + (expiries_ ? expiries_->hash() : 0); }
  std::int64_t first_expiry_ms() const override;
  std::int64_t last_expiry_ms() const override;
  std::size_t put(std::size_t first, std::size_t limit, std::string& out) const override;
  bool restore_one(ByteReader& in) override;
  void prefetch(int stage) const override { fields_.prefetch(stage); }
  std::size_t take_copied() override;
  bool free_some(std::size_t& limit) override;

 private:
  Fields fields_;
  std::unique_ptr<FieldExpiries> expiries_;
  std::uint64_t hash_ = 0;
  std::size_t string_bytes_ = 0;  // what strings take beyond their objects
};

// Reading and writing a value of type kHash, in either form.
namespace hash {

std::size_t size(const Value& hash);
// The views live until the next change.
std::optional<std::string_view> find(const Value& hash, std::string_view field);
// Both return true if the field is new. The first removes its expiry, and the second keeps it.
bool set(Value& hash, std::string_view field, std::string_view value);
bool update(Value& hash, std::string_view field, std::string_view value);
bool erase(Value& hash, std::string_view field);

// kNoExpiry if the field has none, or is not there.
std::int64_t expiry_of(const Value& hash, std::string_view field);
// Of a field that is there: kNoExpiry, or from 0 to kMaxFieldExpiryMs.
void set_expiry(Value& hash, std::string_view field, std::int64_t expiry_ms);

// The fields that have expired and are not removed yet. It lives until the next change.
class ExpiredFields {
 public:
  ExpiredFields(const Value& hash, std::int64_t now_ms)
      : expiries_(is_past(hash.first_expiry_ms(), now_ms) ? hash.as<LargeHash>().expiries()
                                                          : nullptr),
        now_ms_(now_ms) {}

  bool any() const { return expiries_ != nullptr; }
  std::size_t count() const { return any() ? expiries_->count_past(now_ms_) : 0; }
  bool contains(std::string_view field) const {
    return any() && is_past(expiries_->of(NameRef(field)), now_ms_);
  }

 private:
  const FieldExpiries* expiries_;
  std::int64_t now_ms_;
};

// As find(), but an expired field is absent.
inline std::optional<std::string_view> find_live(const Value& hash, std::string_view field,
                                                 std::int64_t now_ms) {
  return ExpiredFields(hash, now_ms).contains(field) ? std::nullopt : find(hash, field);
}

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
