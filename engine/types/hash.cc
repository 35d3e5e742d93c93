#include "engine/types/hash.h"

#include <utility>

#include "engine/base/memory.h"

namespace synchrodb {
namespace {

// What Redis' options hash-max-listpack-entries and -value say by default.
constexpr std::size_t kMaxPackedFields = 512;
constexpr std::size_t kLongestPacked = 64;

// In put(), a field that expires is preceded by this number plus its expiry. No field is that long,
// so hashes without an expiry have the bytes that older releases read.
constexpr std::uint64_t kExpiryMark = std::uint64_t{1} << 32;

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

LargeHash::LargeHash(const LargeHash& other)
    : Collection(other),
      fields_(other.fields_),
      expiries_(other.expiries_ ? std::make_unique<FieldExpiries>(*other.expiries_) : nullptr),
      hash_(other.hash_),
      string_bytes_(other.string_bytes_) {}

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

void LargeHash::set_expiry(std::string_view field, std::int64_t expiry_ms) {
  if (expiries_ == nullptr) {
    if (expiry_ms == kNoExpiry) return;
    expiries_ = std::make_unique<FieldExpiries>();
  }
  const NameRef name(field);
  const std::int64_t old_ms = expiries_->of(name);
  if (old_ms == expiry_ms) return;
  if (old_ != nullptr) old_->push_back({.name = std::string(field), .expiry_ms = old_ms});
  if (old_ms != kNoExpiry) expiries_->remove(name);
  if (expiry_ms != kNoExpiry) expiries_->add(name, expiry_ms);
  if (expiries_->size() == 0) expiries_.reset();
}

bool LargeHash::erase(std::string_view field) {
  const NameRef name(field);
  const auto* found = fields_.find(name);
  if (found == nullptr) return false;
  set_expiry(field, kNoExpiry);
  if (old_ != nullptr) old_->push_back({.name = std::string(field), .value = found->second});
  hash_ -= hash_of_field(name.hash, found->second);
  string_bytes_ -= heap_of(found->first.name) + heap_of(found->second);
  fields_.erase(name);
  return true;
}

std::size_t LargeHash::heap_bytes() const {
  return heap_block(sizeof(LargeHash)) + tree_bytes(fields_) + string_bytes_ +
         (expiries_ ? expiries_->heap_bytes() : 0);
}

std::int64_t LargeHash::first_expiry_ms() const {
  return expiries_ ? expiries_->first().expiry_ms : kNoExpiry;
}

std::int64_t LargeHash::last_expiry_ms() const {
  return expiries_ && expiries_->size() == size() ? expiries_->last().expiry_ms : kNoExpiry;
}

std::size_t LargeHash::take_copied() {
  return fields_.take_copied() + (expiries_ ? expiries_->take_copied() : 0);
}

bool LargeHash::free_some(std::size_t& limit) {
  if (expiries_ && !expiries_->free_some(limit)) return false;
  expiries_.reset();
  return fields_.free_some(limit);
}

std::size_t LargeHash::put(std::size_t first, std::size_t limit, std::string& out) const {
  std::size_t done = 0;
  for (auto at = fields_.at_rank(first); at != fields_.end(); ++at) {
    const std::int64_t expiry_ms = expiries_ ? expiries_->of(NameRef(at->first.name)) : kNoExpiry;
    if (expiry_ms != kNoExpiry)
      put_varint(kExpiryMark + static_cast<std::uint64_t>(expiry_ms), out);
    put_string(at->first.name, out);
    put_string(at->second, out);
    ++done;
    if (out.size() >= limit) break;
  }
  return done;
}

bool LargeHash::restore_one(ByteReader& in) {
  const std::uint64_t first = ByteReader(in).varint();
  const bool expires = first >= kExpiryMark;
  if (expires) in.varint();
  if (expires && first - kExpiryMark > std::uint64_t{kMaxFieldExpiryMs}) return false;
  const std::string_view field = in.string();
  const std::string_view value = in.string();
  if (!in.ok() || !set(field, value)) return false;
  if (expires) set_expiry(field, static_cast<std::int64_t>(first - kExpiryMark));
  return true;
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
  const bool is_new = update(hash, field, value);
  if (!is_new) set_expiry(hash, field, kNoExpiry);
  return is_new;
}

bool update(Value& hash, std::string_view field, std::string_view value) {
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

std::int64_t expiry_of(const Value& hash, std::string_view field) {
  const FieldExpiries* all = hash.large() != nullptr ? hash.as<LargeHash>().expiries() : nullptr;
  return all != nullptr ? all->of(NameRef(field)) : kNoExpiry;
}

void set_expiry(Value& hash, std::string_view field, std::int64_t expiry_ms) {
  if (const Packed* packed = hash.packed()) {
    if (expiry_ms == kNoExpiry) return;
    hash = unpacked(*packed);
  }
  hash.as<LargeHash>().set_expiry(field, expiry_ms);
}

}  // namespace hash

}  // namespace synchrodb
