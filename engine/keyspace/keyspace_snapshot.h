// The keys as they were at one moment, given out piece by piece while writes go on.
//
// Copy on write, a record at a time. Every record tells by its version whether it has been written
// since the snapshot began, so the snapshot needs no marks of its own:
//   - a live record of an old version is as it was: it is given out from where it stands;
//   - before the first write to a record that has not been given out yet, its content is kept
//   aside,
//     and is given out from there, at its place in the order;
//   - a live record of a new version is not part of the snapshot.
// Erased records are moved here rather than freed, FLUSHALL hands all its tables over. What is kept
// aside is freed as it is given out.
//
// The order of keys does not depend on anything that a write could change (slot_table.h), so the
// place reached is a (slot, hash, key), which stays right whatever happens to the tables.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/env/hash_map.h"
#include "engine/keyspace/keyspace.h"

namespace synchrodb {

class KeyspaceSnapshot {
 public:
  // All records have a version of at most `version` now, and above it once they are written.
  explicit KeyspaceSnapshot(std::uint64_t version) : version_(version) {}

  // Appends records to `out`, in the form of put_record() (snapshot_format.h), until `max_bytes`
  // (at least 1) have been added. Values are split where that falls; a key is not, so a piece may
  // be longer by one. True when the last record is out. The cost is that of the bytes.
  bool next(const Keyspace& keys, std::size_t max_bytes, std::string& out);

  // What the keyspace calls before a record changes in place; before its value, a string, is
  // replaced, where the old one may be taken instead of copied; when it has been erased; and with
  // all its tables when they have been emptied: takes them if it needs them.
  void keep_copy(const Record& record, std::uint64_t hash);
  void keep_value(Record& record, std::uint64_t hash);
  void keep_erased(std::unique_ptr<Record>& record, std::uint64_t hash);
  void keep_pages(Keyspace::Pages& pages);
  // The record has been written since the snapshot began, although its version is old.
  void leave_out(const Record& record) { backdated_.insert(&record, true); }

  // What it has kept and needs no more, for the keyspace to free.
  Leftovers& leftovers() { return leftovers_; }
  // Nobody will read the rest. Gives back the tables that it keeps, if any.
  std::optional<Keyspace::Pages> abandon();

 private:
  struct Place {
    std::uint32_t slot;
    std::uint64_t hash;
    std::string_view key;
    auto operator<=>(const Place&) const = default;
  };
  // Old contents, under the key that the record holds.
  struct Kept {
    std::uint32_t slot;
    std::uint64_t hash;
    std::unique_ptr<Record> record;

    Place place() const { return {slot, hash, record->key()}; }
    // For the standard library's heaps, which begin with the greatest.
    bool operator<(const Kept& other) const { return other.place() < place(); }
  };

  bool is_old(const Record& record) const {
    return record.version <= version_ && (backdated_.empty() || !backdated_.find(&record));
  }
  // Whether the snapshot still needs the record as it is.
  bool needs(const Record& record, std::uint64_t hash) const;
  void keep(std::unique_ptr<Record> record, std::uint64_t hash);
  // Of those kept aside, the next of the slot that is being given out; null: none.
  const Kept* next_kept() const;
  void drop_next_kept();
  bool skip_empty_page();
  bool next_of_slot(const SlotTable* table, std::size_t limit, std::string& out);
  bool put(const Record& record, std::size_t limit, std::string& out);
  // The first record at or after `position` that is of the snapshot.
  std::size_t next_old(const SlotTable& table, std::size_t position) const;
  const Keyspace::Pages& pages(const Keyspace& keys) const {
    return flushed_ ? *flushed_ : keys.pages_;
  }

  std::uint64_t version_;
  // Everything before this place is out.
  std::uint32_t slot_ = 0;
  std::uint64_t hash_ = 0;
  std::string key_;
  // Of the record at this very place: what is out of its value, as put_part_of() counts it;
  // nothing: not begun.
  std::optional<std::size_t> begun_;
  // By page, a heap each: a command may write a million keys, whose order matters later, if at all.
  std::array<std::vector<Kept>, Keyspace::kPages> kept_;
  std::optional<Keyspace::Pages> flushed_;  // the tables, once the keyspace has been emptied
  Leftovers leftovers_;
  // An address that is used again is that of a new record as well.
  HashMap<const Record*, bool> backdated_;
};

}  // namespace synchrodb
