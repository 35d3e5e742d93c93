// Lists of strings.
//
// A list is packed while it takes at most 8 KiB; a longer one is large and stays so: pieces of
// strings one after the other. Both ends are quick to reach whatever the length, and so is a place
// in the middle: pieces are counted through, not elements.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/types/value.h"

namespace synchrodb {

class LargeList final : public Collection {
 public:
  std::string_view at(std::size_t index) const;
  // Before the element at `index`, or at the end if that is size().
  void insert(std::size_t index, std::string_view element);
  void erase(std::size_t index);
  // Erases those with these indexes, which descend. `budget` may be null.
  void erase_all(std::span<const std::size_t> indexes, WorkBudget* budget);
  void set(std::size_t index, std::string_view element);
  // Takes back the last change that it has noted.
  void bring_back(const OldElement& old);
  // Calls visit(element) from `first` on until it returns false.
  template <class Visit>
  void for_each_from(std::size_t first, Visit&& visit) const;
  // The same backwards.
  template <class Visit>
  void for_each_back_from(std::size_t first, Visit&& visit) const;

  struct SharedPiece {
    std::size_t there;  // the index of its first element in the other list
    std::size_t here;
    std::size_t size;
  };
  // In ascending order in both.
  std::vector<SharedPiece> shared_with(const LargeList& other) const;

  Type type() const override { return Type::kList; }
  std::unique_ptr<Collection> copy() const override { return std::make_unique<LargeList>(*this); }
  std::size_t size() const override { return size_; }
  std::size_t heap_bytes() const override;
  std::size_t string_bytes() const override { return string_bytes_; }
  std::uint64_t hash() const override;
  std::size_t put(std::size_t first, std::size_t limit, std::string& out) const override;
  bool restore_one(ByteReader& in) override;
  void prefetch(int stage) const override;
  std::size_t take_copied() override { return std::exchange(copied_, 0); }
  bool free_some(std::size_t& limit) override;

 private:
  using Strings = std::deque<std::string>;
  // The hash of a piece is a polynomial with its elements' hashes as coefficients: it changes with
  // either end in O(1), and those of all pieces make the same sum wherever the cuts are.
  struct Part {
    std::shared_ptr<Strings> strings;
    std::size_t size = 0;
    std::uint64_t hash = 0;
    std::uint64_t power = 1;  // of the base, to the size
  };
  struct Place {
    std::size_t part;
    std::size_t index;
  };

  // Of an element, or the end of the last piece.
  Place find(std::size_t index) const;
  // For writing: nobody else sees it.
  Strings& own(Part& part);
  static void measure(Part& part);
  // After a change anywhere but at an end.
  void sum_up_parts();
  // Without a new hash.
  void take_out(const Place& place);
  // After one or more of these.
  void close(std::size_t part);
  // At an element that has just been written.
  void split_if_full(const Place& place, std::size_t element_bytes);

  std::vector<Part> parts_;  // none is empty
  std::size_t size_ = 0;
  std::uint64_t hash_ = 0;  // as a Part's, of all
  std::uint64_t power_ = 1;
  std::size_t copied_ = 0;
  std::size_t string_bytes_ = 0;  // what strings take beyond their objects
};

template <class Visit>
void LargeList::for_each_from(std::size_t first, Visit&& visit) const {
  if (first >= size_) return;
  for (Place at = find(first); at.part < parts_.size(); at = {at.part + 1, 0}) {
    const Strings& strings = *parts_[at.part].strings;
    for (; at.index < strings.size(); ++at.index) {
      if (!visit(std::string_view(strings[at.index]))) return;
    }
  }
}

template <class Visit>
void LargeList::for_each_back_from(std::size_t first, Visit&& visit) const {
  if (first >= size_) return;
  const Place start = find(first);
  for (std::size_t part = start.part + 1; part-- > 0;) {
    const Strings& strings = *parts_[part].strings;
    for (std::size_t i = part == start.part ? start.index + 1 : strings.size(); i-- > 0;) {
      if (!visit(std::string_view(strings[i]))) return;
    }
  }
}

// Reading and writing a value of type kList, in either form. Indexes are within the list.
namespace list {

std::string_view at(const Value& list, std::size_t index);
void insert(Value& list, std::size_t index, std::string_view element);
void erase(Value& list, std::size_t index);
void erase_all(Value& list, std::span<const std::size_t> indexes, WorkBudget* budget);
void set(Value& list, std::size_t index, std::string_view element);
// Of a packed list, in one pass: keeps `count` elements from `first` on.
void keep_packed(Value& list, std::size_t first, std::size_t count);

// Calls visit(element) from `first` on, forwards or back, until it returns false.
template <class Visit>
void for_each_from(const Value& list, std::size_t first, bool forwards, Visit&& visit) {
  const Packed* packed = list.packed();
  if (packed == nullptr) {
    const LargeList& large = list.as<LargeList>();
    return forwards ? large.for_each_from(first, visit) : large.for_each_back_from(first, visit);
  }
  Packed::Place at = packed->begin();
  if (forwards) {
    for (std::size_t i = 0; at != packed->end(); ++i, at = packed->next(at)) {
      if (i >= first && !visit(packed->at(at))) return;
    }
    return;
  }
  std::vector<Packed::Place> places(first + 1);
  for (Packed::Place& place : places) place = std::exchange(at, packed->next(at));
  for (; !places.empty() && visit(packed->at(places.back())); places.pop_back()) continue;
}

}  // namespace list

}  // namespace synchrodb
