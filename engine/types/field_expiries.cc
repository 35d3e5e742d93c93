#include "engine/types/field_expiries.h"

#include <algorithm>
#include <utility>

#include "engine/base/memory.h"

namespace synchrodb {
namespace {

std::uint64_t hash_of_expiry(const NameRef& field, std::int64_t expiry_ms) {
  return hash_mix(~field.hash, static_cast<std::uint64_t>(expiry_ms));
}

}  // namespace

std::int64_t FieldExpiries::of(const NameRef& field) const {
  const auto* found = by_field_.find(field);
  return found != nullptr ? found->second : kNoExpiry;
}

std::size_t FieldExpiries::count_past(std::int64_t now_ms) const {
  const TimedField<std::string_view> now{std::max<std::int64_t>(now_ms, 0), {}};
  return by_time_.rank_of(by_time_.lower_bound(now));
}

void FieldExpiries::add(const NameRef& field, std::int64_t expiry_ms) {
  ByField::Element fresh(Name(field), expiry_ms);
  hash_ += hash_of_expiry(field, expiry_ms);
  name_bytes_ += heap_of(fresh.first.name);
  by_field_.insert(std::move(fresh));
  by_time_.insert({expiry_ms, std::string(field.name)});
}

void FieldExpiries::remove(const NameRef& field) {
  const auto& [name, expiry_ms] = *by_field_.find(field);
  hash_ -= hash_of_expiry(field, expiry_ms);
  name_bytes_ -= heap_of(name.name);
  by_time_.erase(TimedField<std::string_view>{expiry_ms, field.name});
  by_field_.erase(field);
}

std::size_t FieldExpiries::heap_bytes() const {
  return heap_block(sizeof(FieldExpiries)) + tree_bytes(by_field_) + tree_bytes(by_time_) +
         2 * name_bytes_;
}

}  // namespace synchrodb
