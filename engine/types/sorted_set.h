// Sorted sets: members, each with a score, in the order of (score, member).
//
// Up to 128 members, none longer than 64 bytes, are packed in that order, as in Redis; a sorted set
// that has grown beyond that is large and stays so: pieces in order, and pieces by name.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/types/draws.h"
#include "engine/types/name.h"
#include "engine/types/pieces.h"
#include "engine/types/value.h"

namespace synchrodb {

struct Scored {
  std::size_t text_bytes() const { return member.size(); }

  double score;
  std::string member;
};
struct ScoredRef {
  double score;
  std::string_view member;
};

// A cut between two neighbours.
struct ScoreCut {
  double score;
  bool after;  // what is equal
  // Without: all members with the score are equal.
  std::optional<std::string_view> member = {};

  // Whether an element is in front of it.
  bool behind(double other, std::string_view name) const {
    if (other != score) return other < score;
    if (!member || name == *member) return after;
    return name < *member;
  }
};

struct ScoredOrder {
  using is_transparent = void;
  template <class A, class B>
  bool operator()(const A& a, const B& b) const {
    if (a.score != b.score) return a.score < b.score;
    return std::string_view(a.member) < std::string_view(b.member);
  }
  bool operator()(const Scored& a, const ScoreCut& cut) const {
    return cut.behind(a.score, a.member);
  }
  bool operator()(const ScoreCut& cut, const Scored& b) const {
    return !cut.behind(b.score, b.member);
  }
};

// Greater for greater scores.
std::uint64_t order_of_score(double score);
template <class Key>
std::uint64_t order_of(const Key& key) requires requires {
  key.score;
}
{ return order_of_score(key.score); }

class LargeSortedSet final : public Collection {
 public:
  using Scores = Pieces<absl::btree_map<Name, double, NameOrder>>;
  using Order = Pieces<absl::btree_set<Scored, ScoredOrder>>;

  const Scores& scores() const { return scores_; }
  const Order& order() const { return order_; }
  void set(std::string_view member, double score);
  // The member must be there.
  void remove(std::string_view member);

  Type type() const override { return Type::kSortedSet; }
  std::unique_ptr<Collection> copy() const override {
    return std::make_unique<LargeSortedSet>(*this);
  }
  std::size_t size() const override { return order_.size(); }
  std::size_t heap_bytes() const override;
  std::size_t string_bytes() const override { return string_bytes_; }
  std::uint64_t hash() const override { return hash_; }
  std::size_t put(std::size_t first, std::size_t limit, std::string& out) const override;
  bool restore_one(ByteReader& in) override;
  void prefetch(int stage) const override {
    scores_.prefetch(stage);
    order_.prefetch(stage);
  }
  std::size_t take_copied() override { return scores_.take_copied() + order_.take_copied(); }
  bool free_some(std::size_t& limit) override {
    return scores_.free_some(limit) && order_.free_some(limit);
  }

 private:
  Scores scores_;
  Order order_;
  std::uint64_t hash_ = 0;
  std::size_t string_bytes_ = 0;  // what strings take beyond their objects, in both
};

// Reading and writing a value of type kSortedSet, in either form.
namespace sorted_set {

std::optional<double> score(const Value& set, std::string_view member);
// Adds the member, or changes its score. No score is NaN.
void set(Value& set, std::string_view member, double score);
// False if there is no such member.
bool remove(Value& set, std::string_view member);

// How many members are in front of the cut.
std::size_t rank_of(const Value& set, const ScoreCut& cut);

// A score in a packed set: its bytes, the lowest first, from the first one that is not zero. A
// small integer takes two or three.
double unpack_score(std::string_view bytes);

// Calls visit(member, score) for the members with these ranks, in the order of `ranks`.
template <class Visit>
void for_ranks(const Value& set, std::span<const std::size_t> ranks, Visit&& visit) {
  if (const Packed* packed = set.packed()) {
    return visit_ranks(*packed, ranks, [&](Packed::Place at) {
      visit(packed->at(at), unpack_score(packed->at(packed->next(at))));
    });
  }
  visit_ranks(set.as<LargeSortedSet>().order(), ranks,
              [&](const Scored& at) { visit(std::string_view(at.member), at.score); });
}

// The same for `count` members, which are there, from the one with rank `first`
// on, forwards or back.
template <class Visit>
void for_range(const Value& set, std::size_t first, std::size_t count, bool forwards,
               Visit&& visit) {
  if (count == 0) return;
  if (const Packed* packed = set.packed(); packed != nullptr && forwards) {
    Packed::Place at = packed->begin();
    for (std::size_t rank = 0; rank < first + count; ++rank) {
      const Packed::Place score = packed->next(at);
      if (rank >= first) visit(packed->at(at), unpack_score(packed->at(score)));
      at = packed->next(score);
    }
    return;
  }
  if (set.packed() != nullptr) {
    std::vector<std::size_t> ranks(count);
    for (std::size_t i = 0; i < count; ++i) ranks[i] = first - i;
    return for_ranks(set, ranks, visit);
  }
  auto at = set.as<LargeSortedSet>().order().at_rank(first);
  while (true) {
    visit(std::string_view(at->member), at->score);
    if (--count == 0) return;
    if (forwards) {
      ++at;
    } else {
      --at;
    }
  }
}

}  // namespace sorted_set

}  // namespace synchrodb
