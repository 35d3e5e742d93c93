// All keys: one ordered table a hash slot, an index by expiry, and a running hash of everything.
//
// Slots come into being with their first key: an empty keyspace takes 2 KiB, and the first key of
// each 64 slots 2 KiB more (then 150 bytes each). The order (slot, hash, key) is fixed by the keys
// alone.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/base/hash_slot.h"
#include "engine/keyspace/changes.h"
#include "engine/keyspace/expiring_hashes.h"
#include "engine/keyspace/key_usage.h"
#include "engine/keyspace/leftovers.h"
#include "engine/keyspace/removal_history.h"
#include "engine/keyspace/slot_table.h"

namespace synchrodb {

// A key with its hash and slot, computed once. The key's bytes belong to the caller.
struct KeyRef {
  KeyRef() = default;  // names nothing
  explicit KeyRef(std::string_view name);

  std::string_view key;
  std::uint64_t hash = 0;
  std::uint16_t slot = 0;
};

// A place in the order of all keys, between keys: 14 bits of slot above the upper 49 bits of the
// hash, so that it stays a positive 64-bit integer for every client. Zero is the start.
struct ScanCursor {
  std::uint64_t value = 0;
};

// One entry's removal of the fields of hashes that have expired.
struct FieldRemoval {
  std::int64_t now_ms;
  std::uint64_t version;         // of the entry
  std::uint64_t& count;          // grows by the removed fields
  WorkBudget* budget = nullptr;  // for pauses alone: a script is not charged
  std::size_t limit = SIZE_MAX;  // what is left of it; a hash that goes as a whole counts as one
};

enum class ScrubState : std::uint8_t { kRunning, kIntact, kDamaged };

class KeyspaceScrub;
class KeyspaceSnapshot;
class Undo;

class Keyspace {
 public:
  Keyspace();
  ~Keyspace();
  Keyspace(Keyspace&&) noexcept;
  Keyspace& operator=(Keyspace&&) noexcept;

  // Null when absent. A key that is past its expiry but not yet removed is found: the caller
  // compares expiry_ms with its own "now". The pointer dies with the key; only the calls below
  // change what it points to.
  Record* find(const KeyRef& key);
  const Record* find(const KeyRef& key) const;

  // Asks the memory for all that finding these keys will touch, so that it comes for all of them at
  // once instead of one by one. Changes nothing.
  void prefetch(std::span<const KeyRef> keys) const;

  // The key must be absent.
  Record& insert(const KeyRef& key, Value value, std::int64_t expiry_ms, std::uint64_t version);
  void erase(const KeyRef& key);
  // The same for one that has expired.
  void expire(const KeyRef& key);
  // Erases a present key and returns what it held.
  Value take(const KeyRef& key);

  // Writes to a present key; `version` is the index of the entry that writes.
  void assign(Record& record, std::string_view value, std::int64_t expiry_ms,
              std::uint64_t version);
  void replace(Record& record, Value value, std::int64_t expiry_ms, std::uint64_t version);
  // Strings only.
  void append(Record& record, std::string_view bytes, std::uint64_t version);
  // Overwrites from `offset`, after growing the value with zero bytes if it is too short.
  void overwrite(Record& record, std::size_t offset, std::string_view bytes, std::uint64_t version);
  void set_expiry(Record& record, std::int64_t expiry_ms, std::uint64_t version);
  // Gives a key that has just arrived from another group the lower version that it had there.
  void backdate(Record& record, std::uint64_t version);
  // Between these two the caller changes record.value in place. Nobody may ask for the digest or
  // the memory meanwhile, nor begin or read a snapshot.
  void begin_change(Record& record);
  void end_change(Record& record, std::uint64_t version);

  // Removes keys whose expiry is before `now_ms`, in the order of their expiry, at most `limit`.
  // Returns how many.
  std::size_t remove_expired(std::int64_t now_ms, std::size_t limit);
  // Removes the expired fields of a record that has some, and the key with its last field; then it
  // returns null. Both are writes to the key.
  Record* expire_fields(Record& record, FieldRemoval& removal);
  // The same for the keys of all slots that `may_change`, in the order of their first expiries.
  void remove_expired_fields(FieldRemoval& removal, const SlotFilter& may_change);
  // Whoever lets a slot change again resumes its keys there.
  ExpiringHashes& expiring_hashes() { return expiring_hashes_; }
  bool has_expiring_fields() const { return !expiring_hashes_.empty(); }
  // The least expiry of all keys and of the fields that are not deferred, if there is any.
  std::optional<std::int64_t> earliest_expiry_ms() const;

  // Removes all keys. Their memory is freed by tidy(), for there may be millions.
  void clear();
  // Frees about `limit` of the keys that clear() has removed, and of the elements of large
  // collections that are gone; true if there are more.
  bool tidy(std::size_t limit);
  // Frees about `limit` keys, in no useful order, of a keyspace that nobody will look at again; so
  // that a large one need not be freed at once. True when nothing is left.
  bool dismantle(std::size_t limit);

  // A snapshot of the keys as they are now, to be read while writes go on (keyspace_snapshot.h).
  // Every write from here on must have a version above `version`, and no key has one now. At most
  // one at a time.
  void begin_snapshot(std::uint64_t version);
  // Appends some more of it to `out`, as KeyspaceSnapshot::next does; true when all keys are out,
  // and the snapshot is over.
  bool next_piece(std::size_t max_bytes, std::string& out);
  void end_snapshot();
  bool snapshot_active() const { return snapshot_ != nullptr; }

  // From here on notes the keys that are written; null: no longer. `touched` outlives its use.
  void note_writes(TouchedKeys* touched) { touched_ = touched; }
  // From here on tells `events` what happens to keys, as of the database of this number; null: no
  // longer. Outlives its use.
  void note_events(KeyEvents* events, std::size_t database) {
    events_ = events;
    database_ = database;
  }
  KeyEvents* events() const { return events_; }
  void tell(EventClass of, std::string_view event, std::string_view key) const {
    if (events_ != nullptr) [[unlikely]] {
      events_->add(of, event, key, database_);
    }
  }
  // From here on tells `history` of the keys that are removed, as those of this database. `history`
  // outlives this.
  void note_removals(RemovalHistory& history, std::size_t database) {
    removals_ = &history;
    database_ = database;
  }
  // Tells that history of a key which was written with this version, and is gone.
  void note_removed(const KeyRef& key, std::uint64_t version) {
    if (removals_ != nullptr) removals_->note_removed(database_, key.hash, version);
  }
  // Tells what keys held before they are written (undo.h); null: no longer. FLUSHALL is no such
  // write. Returns who was told until now.
  Undo* note_old(Undo* undo) { return std::exchange(undo_, undo); }
  // Frees a record that is in no table: at once what other collections share with it, in turns
  // what is large.
  void leave(std::unique_ptr<Record> record);

  std::size_t size() const { return size_; }
  std::size_t expiring() const { return by_expiry_.size(); }
  // Of the keys that expire; 0 if there are none.
  std::int64_t average_expiry_ms() const;
  // The memory of all this, as far as it can be told in O(1): keys, values, tables and the index by
  // expiry, with what the allocator adds. Not what a snapshot keeps aside.
  std::size_t memory_bytes() const;
  // The part of it that a key takes.
  static std::size_t memory_of(const Record& record);
  // A rough size of the keys that is the same on every replica (Value::weight), and mostly below
  // memory_bytes().
  std::uint64_t weight() const { return weight_; }
  static std::uint64_t weight_of(const Record& record);
  // The same together with all that was ever left to tidy(). It differs between replicas.
  std::uint64_t built() const { return weight_ + discarded_weight_; }
  // A sum over the keys of a hash of (key, value, expiry, version).
  std::uint64_t digest() const { return digest_; }
  // What a record should add to it, from the bytes of its key and of a string or packed value.
  static std::uint64_t rehash(const Record& record);
  // Checks the digest against the keys (keyspace_scrub.h), between writes. It changes no key. The
  // result is told once; without a scrub it is kIntact.
  void begin_scrub() const;
  ScrubState scrub_some() const;

  // Visits keys in order from `cursor` on until `visit` returns false; a group of keys that no
  // cursor can separate is never split. Returns the cursor to go on from; zero after the last key.
  // Whatever changes between calls: a key that is present throughout a scan is visited exactly
  // once. `coarse_bits`: so many low bits of the returned cursor are zero, at the price of larger
  // groups.
  template <class Visit>
  ScanCursor scan(ScanCursor cursor, Visit&& visit, int coarse_bits = 0) const;
  // Every key in order.
  template <class Visit>
  void for_each(Visit&& visit) const {
    scan({}, [&](const Record& record) {
      visit(record);
      return true;
    });
  }
  static ScanCursor cursor_at(std::uint32_t slot) {
    return {std::uint64_t{slot} << kCursorHashBits};
  }
  // Just before the keys that no cursor can separate from one with this hash.
  static ScanCursor cursor_at(std::uint32_t slot, std::uint64_t hash) {
    return {cursor_at(slot).value | hash >> (64 - kCursorHashBits)};
  }
  static std::uint64_t slot_at(ScanCursor cursor) { return cursor.value >> kCursorHashBits; }
  // How often a key was added to the slot since the last clear(), modulo 2^32.
  std::uint32_t insertions(std::uint16_t slot) const {
    const auto& page = pages_[slot / kSlotsPerPage];
    return page ? page->insertions[slot % kSlotsPerPage] : 0;
  }
  // How many keys are in lower slots; slot <= kHashSlots.
  std::size_t keys_before(std::uint32_t slot) const;
  // The key with `rank` keys before it; rank < size().
  const Record& at_rank(std::size_t rank) const;

  // About `count` keys, spread evenly over all; a key may be among them twice.
  std::vector<const Record*> sample(std::size_t count, std::uint64_t seed) const;
  std::vector<const Record*> first_to_expire(std::size_t count) const;
  // Writes are noted by themselves; readers note what a client has asked for.
  KeyUsage& usage() { return usage_; }
  const KeyUsage& usage() const { return usage_; }

 private:
  friend class KeyspaceSnapshot;

  static constexpr std::uint32_t kPages = 256;
  static constexpr std::uint32_t kSlotsPerPage = kHashSlots / kPages;
  static constexpr int kCursorHashBits = 49;

  // Where scan() resumes in the next page: at its start. Out of line, as the site of a defect.
  static std::uint64_t hash_after_empty_page(std::uint64_t from);

  struct Page {
    std::array<SlotTable, kSlotsPerPage> slots;
    std::size_t keys = 0;
    std::array<std::uint32_t, kSlotsPerPage> insertions{};
  };
  struct ByExpiry {
    std::int64_t expiry_ms;
    std::uint64_t hash;
    std::string_view key;  // the record's
    auto operator<=>(const ByExpiry&) const = default;
  };

  const SlotTable* table_of(const KeyRef& key) const {
    const auto& page = pages_[key.slot / kSlotsPerPage];
    return page ? &page->slots[key.slot % kSlotsPerPage] : nullptr;
  }

  using Pages = std::array<std::unique_ptr<Page>, kPages>;
  using Expiries = std::set<ByExpiry>;

  // What clear() has removed.
  struct Removed {
    Pages pages;
    Expiries by_expiry;
    ExpiringHashes expiring_hashes;
  };

  // Frees at most `limit` keys, and takes off it what has been freed; true when nothing is left.
  bool free_some(Pages& pages, Expiries& by_expiry, std::size_t& limit);
  Page& page_of(std::uint16_t slot);
  void note_discarded(const Value& value);
  // Takes a present key out of the tables and of all counts.
  std::unique_ptr<Record> unlink(const KeyRef& key);
  // Before every change of a key; null: there is none yet. `whole`: its value is replaced, or goes.
  void note(std::string_view key, Record* record, bool whole) {
    if (touched_ != nullptr) [[unlikely]] {
      touched_->touch(key);
    }
    if (undo_ != nullptr) [[unlikely]] {
      keep_old(key, record, whole);
    }
  }
  // Instead, if no more than the expiry and these bytes of a string change.
  void note_range(Record& record, std::size_t offset, std::size_t length);
  void keep_old(std::string_view key, Record* record, bool whole);
  // Before and after every change of a record: what it adds to the digest, to the memory and to
  // the expiring hashes.
  void count_out(const Record& record, std::uint64_t hash);
  void count_in(const Record& record, std::uint64_t hash);
  void add_to_digest(const Record& record, std::uint64_t hash, std::uint64_t change);
  void move_expiry(Record& record, std::uint64_t hash, std::int64_t expiry_ms);
  void index_expiry(const Record& record, std::uint64_t hash);
  void unindex_expiry(const Record& record, std::uint64_t hash);

  Pages pages_;
  Expiries by_expiry_;
  ExpiringHashes expiring_hashes_;
  __extension__ __int128 expiry_sum_ = 0;  // of their expiry_ms
  std::size_t size_ = 0;
  std::uint64_t digest_ = 0;
  std::size_t record_bytes_ = 0;
  std::size_t table_bytes_ = 0;
  std::uint64_t weight_ = 0;
  std::uint64_t discarded_weight_ = 0;
  std::vector<Removed> removed_;
  Leftovers leftovers_;
  std::unique_ptr<KeyspaceSnapshot> snapshot_;    // null: none is active
  mutable std::unique_ptr<KeyspaceScrub> scrub_;  // likewise
  TouchedKeys* touched_ = nullptr;
  KeyEvents* events_ = nullptr;
  RemovalHistory* removals_ = nullptr;
  std::size_t database_ = 0;  // for the events and the removals
  Undo* undo_ = nullptr;
  KeyUsage usage_;
};

template <class Visit>
ScanCursor Keyspace::scan(ScanCursor cursor, Visit&& visit, int coarse_bits) const {
  std::uint64_t slot = cursor.value >> kCursorHashBits;
  constexpr int kShift = 64 - kCursorHashBits;
  std::uint64_t from = cursor.value << kShift;
  bool stop = false;
  std::uint64_t last = 0;  // the cursor group of the key visited last
  for (; slot < kHashSlots; ++slot) {
    const Page* page = pages_[slot / kSlotsPerPage].get();
    if (page == nullptr || page->keys == 0) {
      slot |= kSlotsPerPage - 1;  // on to the next page
      from = hash_after_empty_page(from);
      continue;
    }
    const SlotTable& table = page->slots[slot % kSlotsPerPage];
    if ((slot + 1) % kSlotsPerPage != 0) page->slots[(slot + 1) % kSlotsPerPage].prefetch_cells();
    std::size_t at = table.lower_bound(from);
    table.prefetch_first(at);
    for (; at != table.end(); at = table.next(at + 1)) {
      table.prefetch_ahead(at);
      const std::uint64_t place = slot << kCursorHashBits | table.hash_at(at) >> kShift;
      const std::uint64_t group = place >> coarse_bits << coarse_bits;
      if (stop && group != last) return ScanCursor{group};
      last = group;
      if (!visit(table.record_at(at))) stop = true;
    }
    from = 0;
  }
  return ScanCursor{0};
}

}  // namespace synchrodb
