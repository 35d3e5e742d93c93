// What elements of a large collection were before they changed, one after the other.
//
// To take a few changes back by it costs what they cost. A copy of the whole, whose pieces are
// shared, would make each first change of a piece copy that piece.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace synchrodb {

class Collection;
class WorkBudget;
class Value;

struct OldElement {
  std::string name;     // of a list: the element; of a stream: the entry's id, and its own counters
  bool present = true;  // false: there was no such element
  std::string value = {};  // of a hash's field; of a stream: the entry's fields
  double score = 0;        // of a sorted set's member
  bool at_head = false;    // of a list; otherwise at its tail
  // Of a hash's field of which only the expiry has changed.
  std::optional<std::int64_t> expiry_ms = {};
  // Instead of all that: the collection as it was. No further change is noted.
  std::shared_ptr<Collection> whole = {};
};
// No vector, which would move millions at once when it grows.
using OldElements = std::deque<OldElement>;

// Brings them back, the last one first. Parks in `budget`, if there are any.
void bring_back(Value& collection, const OldElements& old, WorkBudget* budget);
// Frees them in turns.
void forget(OldElements& old, WorkBudget& budget);

}  // namespace synchrodb
