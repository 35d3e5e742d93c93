// What the keyspace, snapshots and memory counts need to know of a large collection.
//
// A large collection consists of pieces of at most kMaxPerPiece elements. A copy shares them until
// one of the two writes to a piece, which copies that piece alone. So a copy costs some nanoseconds
// a piece, and no single change costs more than a piece does, however many elements there are.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "engine/base/codec.h"
#include "engine/base/work_budget.h"
#include "engine/types/expiry.h"
#include "engine/types/old_elements.h"
#include "engine/types/type.h"

namespace synchrodb {

class Collection {
 public:
  // Copying one takes about 50 microseconds.
  static constexpr std::size_t kMaxPerPiece = 1024;
  // A piece that gets an element of this size is split above so many, which keeps it near 256 KiB.
  static constexpr std::size_t most_per_piece(std::size_t element_bytes) {
    constexpr std::size_t kPieceBytes = std::size_t{256} << 10;
    if (element_bytes <= kPieceBytes / kMaxPerPiece) return kMaxPerPiece;
    return std::max<std::size_t>(kPieceBytes / element_bytes, 1);
  }

  virtual ~Collection() = default;

  virtual Type type() const = 0;
  // As the class of its type.
  template <class Kind>
  const Kind& as() const {
    return static_cast<const Kind&>(*this);
  }
  template <class Kind>
  Kind& as() {
    return static_cast<Kind&>(*this);
  }
  virtual std::unique_ptr<Collection> copy() const = 0;
  // Elements: fields of a hash, members of a set.
  virtual std::size_t size() const = 0;
  // As if nothing were shared.
  virtual std::size_t heap_bytes() const = 0;
  std::size_t bytes_per_element() const { return heap_bytes() / std::max<std::size_t>(size(), 1); }
  // What its strings take beyond their objects. It depends on their lengths alone.
  virtual std::size_t string_bytes() const = 0;
  // See Value::weight().
  static constexpr std::size_t kWeightOfElement = 32;
  std::size_t weight() const { return size() * kWeightOfElement + string_bytes(); }
  // Of the contents; kept by every change.
  virtual std::uint64_t hash() const = 0;

  // When the first element expires, and when none is left; kNoExpiry: never.
  virtual std::int64_t first_expiry_ms() const { return kNoExpiry; }
  virtual std::int64_t last_expiry_ms() const { return kNoExpiry; }

  // Appends elements to `out`, from the one with `first` others before it on, until `out` has
  // `limit` bytes or all are out. Returns how many: one at least, if there is any.
  virtual std::size_t put(std::size_t first, std::size_t limit, std::string& out) const = 0;
  // Reads back the next element that put() wrote. False if it is malformed (then in.ok()) or not
  // there in full.
  virtual bool restore_one(ByteReader& in) = 0;

  // Where it notes what elements were before they change, from here on (null: nowhere). A copy does
  // not.
  void note_old(OldElements* old) { old_ = old; }

  // Asks the memory for what a command is likely to touch. Each stage, from 0 on, follows the
  // pointers that the one before has asked for.
  static constexpr int kPrefetchStages = 3;
  virtual void prefetch(int stage) const = 0;

  // How many elements writes have copied, because their pieces were shared, since the last call.
  virtual std::size_t take_copied() { return 0; }

  // Frees pieces of a collection that nobody will look at again, and takes their elements off
  // `limit`, until that is 0; a shared piece counts as one. True when nothing is left.
  virtual bool free_some(std::size_t& limit) = 0;

 protected:
  Collection() = default;
  Collection(const Collection&) {}
  Collection& operator=(const Collection&) { return *this; }  // NOLINT: there is nothing to copy

  // Before a change that no OldElement describes: notes a copy, which shares the pieces.
  void note_whole();
  // Whether to note the next change in `old_`. After many, it notes a copy instead.
  bool notes_one_more();

  OldElements* old_ = nullptr;
};

// An empty one of the Type with this number; null if there is no such type of collections.
std::unique_ptr<Collection> make_collection(std::uint64_t type);

// Frees the pieces of a collection or a consumer group. `budget` may be null.
template <class InPieces>
void free_in_turns(WorkBudget* budget, InPieces& pieces) {
  for (bool more = true; more;) {
    std::size_t limit = Collection::kMaxPerPiece;
    more = !pieces.free_some(limit);
    if (budget != nullptr) budget->worked_here(Collection::kMaxPerPiece - limit);
  }
}

}  // namespace synchrodb
