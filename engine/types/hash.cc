#include "engine/types/hash.h"

#include <utility>

#include "engine/base/memory.h"

namespace synchrodb {
namespace {

// What Redis' options hash-max-listpack-entries and -value say by default.
constexpr std::size_t kMaxPackedFields = 512;
constexpr std::size_t kLongestPacked = 64;

std::uint64_t hash_of_field(std::uint64_t name_hash, std::string_view value) {
  return hash_mix(name_hash, stable_hash(value));
}

// Of the field, or end().
Packed::Place find_field(const Packed& packed, std::string_view field) {
  Packed::Place at = packed.begin();
  while (at != packed.end() && packed.at(at) != field) at = packed.next(packed.next(at));
  return at;
}

Value unpacked(const Packed& packed) {
  auto large = std::make_unique<LargeHash>();
  for (Packed::Place at = packed.begin(); at != packed.end();) {
    const Packed::Place value = packed.next(at);
    large->set(packed.at(at), packed.at(value));
    at = packed.next(value);
  }
  return Value(std::move(large));
}

}  // namespace

bool LargeHash::set(std::string_view field, std::string_view value) {
  const NameRef name(field);
  if (auto* found = fields_.edit(name)) {
    if (old_ != nullptr) old_->push_back({.name = std::string(field), .value = found->second});
    hash_ -= hash_of_field(name.hash, found->second);
    string_bytes_ -= heap_of(found->second);
    found->second.assign(value);
    hash_ += hash_of_field(name.hash, value);
    string_bytes_ += heap_of(found->second);
    fields_.rebalance(*found);
    return false;
  }
  if (old_ != nullptr) old_->push_back({.name = std::string(field), .present = false});
  Fields::Element fresh(Name(name), value);
  hash_ += hash_of_field(name.hash, value);
  string_bytes_ += heap_of(fresh.first.name) + heap_of(fresh.second);
  fields_.insert(std::move(fresh));
  return true;
}

bool LargeHash::erase(std::string_view field) {
  const NameRef name(field);
  const auto* found = fields_.find(name);
  if (found == nullptr) return false;
  if (old_ != nullptr) old_->push_back({.name = std::string(field), .value = found->second});
  hash_ -= hash_of_field(name.hash, found->second);
  string_bytes_ -= heap_of(found->first.name) + heap_of(found->second);
  fields_.erase(name);
  return true;
}

std::size_t LargeHash::heap_bytes() const {
  return heap_block(sizeof(LargeHash)) + tree_bytes(fields_) + string_bytes_;
}

std::size_t LargeHash::put(std::size_t first, std::size_t limit, std::string& out) const {
  std::size_t done = 0;
  for (auto at = fields_.at_rank(first); at != fields_.end(); ++at) {
    put_string(at->first.name, out);
    put_string(at->second, out);
    ++done;
    if (out.size() >= limit) break;
  }
  return done;
}

bool LargeHash::restore_one(ByteReader& in) {
  const std::string_view field = in.string();
  const std::string_view value = in.string();
  return in.ok() && set(field, value);
}

namespace hash {

std::size_t size(const Value& hash) {
  return hash.size();
}

std::optional<std::string_view> find(const Value& hash, std::string_view field) {
  if (const Packed* packed = hash.packed()) {
    const Packed::Place at = find_field(*packed, field);
    if (at == packed->end()) return std::nullopt;
    return packed->at(packed->next(at));
  }
  const auto* found = hash.as<LargeHash>().fields().find(NameRef(field));
  if (found == nullptr) return std::nullopt;
  return found->second;
}

bool set(Value& hash, std::string_view field, std::string_view value) {
  if (Packed* packed = hash.packed()) {
    const Packed::Place at = find_field(*packed, field);
    const bool is_new = at == packed->end();
    const bool fits = field.size() <= kLongestPacked && value.size() <= kLongestPacked &&
                      packed->size() + is_new <= kMaxPackedFields;
    if (fits) {
      const Packed::Place old_value = is_new ? at : packed->next(at);
      if (is_new) {
        packed->replace(at, at, {field, value});
      } else {
        packed->replace(old_value, packed->next(old_value), {value});
      }
      return is_new;
    }
    hash = unpacked(*packed);
  }
  return hash.as<LargeHash>().set(field, value);
}

bool erase(Value& hash, std::string_view field) {
  Packed* packed = hash.packed();
  if (packed == nullptr) return hash.as<LargeHash>().erase(field);
  const Packed::Place at = find_field(*packed, field);
  if (at == packed->end()) return false;
  packed->replace(at, packed->next(packed->next(at)), {});
  return true;
}

}  // namespace hash

}  // namespace synchrodb
