// The keys of one hash slot: an open-addressed table whose cells are sorted by hash.
//
// A key's home is given by its hash as a share of all hashes, collisions go to the next cells, and
// the cells are kept in ascending order of (hash, key) (ordered hash tables, Amble and Knuth 1974).
// So a lookup is a hash table's, while an iteration visits the keys in an order that depends on the
// keys alone: not on the table's size, nor on the order of insertions. SCAN cursors, snapshots and
// migration rest on that. A table with one key costs one small allocation.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "engine/keyspace/record.h"

namespace synchrodb {

class SlotTable {
 public:
  // Null when absent.
  Record* find(std::uint64_t hash, std::string_view key) const;
  // What find() will touch, in the order in which it does: each asks the memory for one thing,
  // which must have come before the next is asked for. They are for many keys at once, in step.
  void prefetch_cell(std::uint64_t hash) const;
  void prefetch_record(std::uint64_t hash) const;
  // Returns the value if it is a large collection, which has further stages.
  const Collection* prefetch_value(std::uint64_t hash) const;
  // The key must be absent.
  Record* insert(std::uint64_t hash, std::unique_ptr<Record> record);
  // The key must be present. Gives the record back.
  std::unique_ptr<Record> erase(std::uint64_t hash, std::string_view key);

  // Takes a record out of a table that has any and is only to be emptied: nothing but this and
  // size() may be called from then on.
  std::unique_ptr<Record> take_last();

  std::size_t size() const { return count_; }
  // Of the cells, without the records.
  std::size_t memory_bytes() const;

  // Iteration in ascending (hash, key): the position of the first key whose hash is at least
  // `hash`, and of the next key at or after `position`; end() past the last. Positions die with the
  // next insertion or erasure.
  std::size_t lower_bound(std::uint64_t hash) const;
  std::size_t next(std::size_t position) const;
  std::size_t begin() const { return next(0); }
  std::size_t end() const { return cells_.size(); }
  // An iteration asks for the memory of the records to come: at its first position, and at each.
  // Always inline: gcc drops calls to a function that only prefetches.
  [[gnu::always_inline]] void prefetch_first(std::size_t position) const {
    prefetch_records(position, kAhead);
  }
  [[gnu::always_inline]] void prefetch_ahead(std::size_t position) const {
    prefetch_records(position + kAhead, next(position + 1) - position);  // empty cells are skipped
  }
  void prefetch_cells() const { __builtin_prefetch(cells_.data()); }
  const Record& record_at(std::size_t position) const { return *cells_[position].record; }
  std::uint64_t hash_at(std::size_t position) const { return cells_[position].hash; }

 private:
  struct Cell {
    std::uint64_t hash = 0;          // if the first cell is empty, see counts_empty_front()
    std::unique_ptr<Record> record;  // null: the cell is empty
  };

  static constexpr std::size_t kAhead = 16;  // cells

  [[gnu::always_inline]] void prefetch_records(std::size_t position, std::size_t count) const {
    const std::size_t end = std::min(position + count, cells_.size());
    for (; position < end; ++position) {
      const Record* record = cells_[position].record.get();
      if (record == nullptr) continue;
      __builtin_prefetch(record);
      __builtin_prefetch(record + 1);  // the key
    }
  }
  // Ascending with the hash, whatever the number of homes.
  std::size_t home(std::uint64_t hash) const {
    __extension__ using Wide = unsigned __int128;
    return static_cast<std::size_t>((Wide{hash} * homes_) >> 64);
  }
  // For this many keys.
  void resize(std::size_t keys);
  void add_cell();
  // The first cell of those that may hold `hash`, if its record may be the one.
  const Cell* likely_cell(std::uint64_t hash) const;
  // Where the key is or would be inserted.
  std::size_t place(std::uint64_t hash, std::string_view key) const;

  // The home cells and as many more at the end as the last collisions needed.
  std::vector<Cell> cells_;
  std::uint32_t count_ = 0;
  std::uint32_t homes_ = 0;
};

}  // namespace synchrodb
