#include "engine/types/sorted_set.h"

#include <bit>
#include <cmath>
#include <utility>

#include "engine/base/memory.h"

namespace synchrodb {
namespace {

// What Redis' options zset-max-listpack-entries and -value say by default.
constexpr std::size_t kMaxPackedScores = 128;
constexpr std::size_t kLongestScored = 64;

std::string pack_score(double score) {
  std::string bytes;
  put_fixed64(std::bit_cast<std::uint64_t>(score), bytes);
  return bytes.erase(0, bytes.find_first_not_of('\0'));
}

std::uint64_t hash_of_scored(std::uint64_t name_hash, double score) {
  return hash_mix(name_hash, std::bit_cast<std::uint64_t>(score));
}

// Of the member, or end().
Packed::Place find_scored(const Packed& packed, std::string_view member) {
  Packed::Place at = packed.begin();
  while (at != packed.end() && packed.at(at) != member) at = packed.next(packed.next(at));
  return at;
}

Packed::Place place_behind(const Packed& packed, const ScoreCut& cut, std::size_t& rank) {
  Packed::Place at = packed.begin();
  for (rank = 0; at != packed.end(); ++rank) {
    const Packed::Place score = packed.next(at);
    if (!cut.behind(sorted_set::unpack_score(packed.at(score)), packed.at(at))) break;
    at = packed.next(score);
  }
  return at;
}

Value unpacked_scores(const Packed& packed) {
  auto large = std::make_unique<LargeSortedSet>();
  for (Packed::Place at = packed.begin(); at != packed.end();) {
    const Packed::Place score = packed.next(at);
    large->set(packed.at(at), sorted_set::unpack_score(packed.at(score)));
    at = packed.next(score);
  }
  return Value(std::move(large));
}

}  // namespace

std::uint64_t order_of_score(double score) {
  if (score == 0) score = 0;  // -0 is equal
  const auto bits = std::bit_cast<std::uint64_t>(score);
  constexpr std::uint64_t kSign = std::uint64_t{1} << 63;
  return (bits & kSign) != 0 ? ~bits : bits | kSign;
}

void LargeSortedSet::set(std::string_view member, double score) {
  const NameRef name(member);
  if (auto* found = scores_.edit(name)) {
    if (old_ != nullptr) old_->push_back({.name = std::string(member), .score = found->second});
    hash_ += hash_of_scored(name.hash, score) - hash_of_scored(name.hash, found->second);
    order_.erase(ScoredRef{found->second, member});
    found->second = score;
    return order_.insert(Scored{score, std::string(member)});
  }
  if (old_ != nullptr) old_->push_back({.name = std::string(member), .present = false});
  Name fresh(name);
  hash_ += hash_of_scored(name.hash, score);
  string_bytes_ += 2 * heap_of(fresh.name);
  scores_.insert({std::move(fresh), score});
  order_.insert(Scored{score, std::string(member)});
}

void LargeSortedSet::remove(std::string_view member) {
  const NameRef name(member);
  const auto* found = scores_.find(name);
  if (old_ != nullptr) old_->push_back({.name = std::string(member), .score = found->second});
  hash_ -= hash_of_scored(name.hash, found->second);
  string_bytes_ -= 2 * heap_of(found->first.name);
  order_.erase(ScoredRef{found->second, member});
  scores_.erase(name);
}

std::size_t LargeSortedSet::heap_bytes() const {
  return heap_block(sizeof(LargeSortedSet)) + tree_bytes(scores_) + tree_bytes(order_) +
         string_bytes_;
}

std::size_t LargeSortedSet::put(std::size_t first, std::size_t limit, std::string& out) const {
  std::size_t done = 0;
  for (auto at = order_.at_rank(first); at != order_.end(); ++at) {
    put_string(at->member, out);
    put_fixed64(std::bit_cast<std::uint64_t>(at->score), out);
    ++done;
    if (out.size() >= limit) break;
  }
  return done;
}

bool LargeSortedSet::restore_one(ByteReader& in) {
  const std::string_view member = in.string();
  const auto score = std::bit_cast<double>(in.fixed64());
  if (!in.ok() || std::isnan(score) || scores_.find(NameRef(member)) != nullptr) return false;
  set(member, score);
  return true;
}

namespace sorted_set {

double unpack_score(std::string_view bytes) {
  std::uint64_t bits = 0;
  for (const char byte : bytes)
    bits = bits >> 8 | std::uint64_t{static_cast<unsigned char>(byte)} << 56;
  return std::bit_cast<double>(bits);
}

std::optional<double> score(const Value& set, std::string_view member) {
  if (const Packed* packed = set.packed()) {
    const Packed::Place at = find_scored(*packed, member);
    if (at == packed->end()) return std::nullopt;
    return unpack_score(packed->at(packed->next(at)));
  }
  const auto* found = set.as<LargeSortedSet>().scores().find(NameRef(member));
  if (found == nullptr) return std::nullopt;
  return found->second;
}

void set(Value& set, std::string_view member, double score) {
  if (Packed* packed = set.packed()) {
    remove(set, member);
    if (member.size() <= kLongestScored && packed->size() < kMaxPackedScores) {
      std::size_t rank = 0;
      const Packed::Place at = place_behind(*packed, {score, false, member}, rank);
      return packed->replace(at, at, {member, pack_score(score)});
    }
    set = unpacked_scores(*packed);
  }
  set.as<LargeSortedSet>().set(member, score);
}

bool remove(Value& set, std::string_view member) {
  if (Packed* packed = set.packed()) {
    const Packed::Place at = find_scored(*packed, member);
    if (at == packed->end()) return false;
    packed->replace(at, packed->next(packed->next(at)), {});
    return true;
  }
  LargeSortedSet& large = set.as<LargeSortedSet>();
  if (large.scores().find(NameRef(member)) == nullptr) return false;
  large.remove(member);
  return true;
}

std::size_t rank_of(const Value& set, const ScoreCut& cut) {
  if (const Packed* packed = set.packed()) {
    std::size_t rank = 0;
    place_behind(*packed, cut, rank);
    return rank;
  }
  const LargeSortedSet::Order& order = set.as<LargeSortedSet>().order();
  return order.rank_of(order.lower_bound(cut));
}

}  // namespace sorted_set

}  // namespace synchrodb
