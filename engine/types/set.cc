#include "engine/types/set.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "engine/base/memory.h"
#include "engine/base/numbers.h"

namespace synchrodb {
namespace {

// What Redis' option set-max-intset-entries says by default.
constexpr std::size_t kMaxIntegers = 512;
constexpr std::size_t kMaxPackedMembers = 128;
constexpr std::size_t kLongestPackedMember = 64;

// The member's place, or end().
Packed::Place find_member(const Packed& packed, std::string_view member) {
  Packed::Place at = packed.begin();
  while (at != packed.end() && packed.at(at) != member) at = packed.next(at);
  return at;
}

// Without parsing them: parse_integer() accepts no plus sign and no leading zero.
bool is_less_integer(std::string_view a, std::string_view b) {
  const bool negative = a.front() == '-';
  if (negative != (b.front() == '-')) return negative;
  if (negative) std::swap(a, b);
  return a.size() != b.size() ? a.size() < b.size() : a < b;
}

Packed::Place place_of_integer(const Packed& packed, std::string_view integer) {
  Packed::Place at = packed.begin();
  while (at != packed.end() && is_less_integer(packed.at(at), integer)) at = packed.next(at);
  return at;
}

// The same members in the next roomier form.
Value converted(const Packed& packed, bool large) {
  Value roomier = large ? Value(std::make_unique<LargeSet>()) : Packed(Packed::Form::kMembers);
  for (Packed::Place at = packed.begin(); at != packed.end(); at = packed.next(at)) {
    set::add(roomier, packed.at(at));
  }
  return roomier;
}

// False if the set has to take another form for it.
bool add_packed(Packed& packed, std::string_view member) {
  if (packed.form() == Packed::Form::kIntegers) {
    if (!parse_integer(member) || packed.count() == kMaxIntegers) return false;
    const Packed::Place at = place_of_integer(packed, member);
    packed.replace(at, at, {member});
    return true;
  }
  if (member.size() > kLongestPackedMember || packed.count() == kMaxPackedMembers) return false;
  packed.replace(packed.end(), packed.end(), {member});
  return true;
}

}  // namespace

bool LargeSet::add(std::string_view member) {
  const NameRef ref(member);
  if (members_.find(ref) != nullptr) return false;
  if (old_ != nullptr) old_->push_back({.name = std::string(member), .present = false});
  Name name(ref);
  hash_ += hash_mix(0, name.hash);
  string_bytes_ += heap_of(name.name);
  members_.insert(std::move(name));
  return true;
}

bool LargeSet::remove(std::string_view member) {
  const NameRef ref(member);
  const Name* found = members_.find(ref);
  if (found == nullptr) return false;
  if (old_ != nullptr) old_->push_back({.name = std::string(member)});
  hash_ -= hash_mix(0, ref.hash);
  string_bytes_ -= heap_of(found->name);
  members_.erase(ref);
  return true;
}

std::size_t LargeSet::heap_bytes() const {
  return heap_block(sizeof(LargeSet)) + tree_bytes(members_) + string_bytes_;
}

std::size_t LargeSet::put(std::size_t first, std::size_t limit, std::string& out) const {
  std::size_t done = 0;
  for (auto at = members_.at_rank(first); at != members_.end(); ++at) {
    put_string(at->name, out);
    ++done;
    if (out.size() >= limit) break;
  }
  return done;
}

bool LargeSet::restore_one(ByteReader& in) {
  const std::string_view member = in.string();
  return in.ok() && add(member);
}

namespace set {

bool contains(const Value& set, std::string_view member) {
  const Packed* packed = set.packed();
  if (packed != nullptr) return find_member(*packed, member) != packed->end();
  return set.as<LargeSet>().members().find(NameRef(member)) != nullptr;
}

bool add(Value& set, std::string_view member) {
  while (Packed* packed = set.packed()) {
    if (find_member(*packed, member) != packed->end()) return false;
    if (add_packed(*packed, member)) return true;
    const bool large = packed->form() == Packed::Form::kMembers ||
                       packed->count() >= kMaxPackedMembers || member.size() > kLongestPackedMember;
    set = converted(*packed, large);
  }
  return set.as<LargeSet>().add(member);
}

bool remove(Value& set, std::string_view member) {
  Packed* packed = set.packed();
  if (packed == nullptr) return set.as<LargeSet>().remove(member);
  const Packed::Place at = find_member(*packed, member);
  if (at == packed->end()) return false;
  packed->replace(at, packed->next(at), {});
  return true;
}

bool Probe::contains(std::string_view member) const {
  constexpr std::size_t kFew = 8;  // members, and questions
  if (set_ == nullptr) return false;
  if (set_->packed() == nullptr || set_->size() <= kFew || ++asked_ <= kFew) {
    return set::contains(*set_, member);
  }
  if (index_ == nullptr) {
    index_ = std::make_unique<HashMap<std::string_view, char>>();
    index_->reserve(set_->size());
    for_each(*set_, [&](std::string_view each) {
      index_->insert(each, 1);
      return true;
    });
  }
  return index_->find(member) != nullptr;
}

void Builder::add(std::string_view member) {
  if (set_.size() == 0 && integers_.size() < kMaxIntegers) {
    if (const auto integer = parse_integer(member)) return integers_.push_back(*integer);
  }
  pack_integers();
  set::add(set_, member);
}

Value Builder::finish() {
  pack_integers();
  return std::move(set_);
}

void Builder::pack_integers() {
  std::ranges::sort(integers_);
  for (const std::int64_t integer : integers_) {
    Packed& packed = *set_.packed();
    packed.replace(packed.end(), packed.end(), {std::to_string(integer)});
  }
  integers_.clear();
}

}  // namespace set

}  // namespace synchrodb
