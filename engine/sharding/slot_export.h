// Reads the keys of some slots out of a state machine that goes on changing, key batch by key
// batch: first all of them, then round after round those that were written meanwhile.
#pragma once

#include <cstddef>
#include <deque>
#include <limits>
#include <optional>
#include <set>
#include <string>

#include "engine/keyspace/changes.h"
#include "engine/keyspace/keyspace.h"
#include "engine/placement/slot_map.h"
#include "engine/sharding/collection_export.h"

namespace synchrodb {

class Databases;

class SlotExport {
 public:
  explicit SlotExport(SlotRange slots) : slots_(slots) {}

  // Of every entry from before the first key batch on.
  void note(const EntryChanges& changes);
  void note_gap() { lost_track_ = true; }
  // Keys have changed, and it is not known which.
  bool lost_track() const { return lost_track_; }

  // About `limit` bytes, or 2,048 elements of large collections, or the rest of the round. Only a
  // string that needs more than a key batch is cut into pieces; such a collection is left to
  // collections(). The keys are between two commands.
  std::string next_batch(const Databases& keys, std::size_t limit);
  // The next key batch begins with a further piece of a value.
  bool amid_value() const { return parts_out_ > 0; }
  bool round_over() const { return !scan_ && due_.empty(); }
  // To be sent after the other keys of each round.
  CollectionExport& collections() { return collections_; }
  // How many keys the next round would have.
  std::size_t changed() const { return changed_.size(); }
  // Whether the next round may be long for the sake of a collection: one has changed during a long
  // copy, or has outgrown a key batch of `limit` bytes. The keys are between two commands.
  bool collections_lag(const Databases& keys, std::size_t limit) const;
  // After round_over(), and once the collections are sent.
  void begin_round();

 private:
  struct Scan {
    std::size_t database = 0;
    ScanCursor cursor;
  };

  void scan_on(const Databases& keys);
  // False: the key batch is full.
  bool pack_next(const Databases& keys, std::size_t limit, std::string& out);
  bool pack_collection(const Record& record, std::size_t limit, std::string& out);
  // Leaves the first key that is due to collections().
  void put_off(const Record& record);

  SlotRange slots_;
  std::optional<Scan> scan_ = Scan{0, Keyspace::cursor_at(slots_.first)};
  // Keys with their database in front (name_in).
  std::deque<std::string> due_;
  std::set<std::string> changed_;
  // Of the first that is due, if a piece of it is out.
  std::size_t parts_out_ = 0;
  std::uint64_t version_out_ = 0;
  std::size_t elements_out_ = 0;  // of large collections, in the key batch being packed
  CollectionExport collections_;
  bool lost_track_ = false;
};

// Stands between a replica and its listener, for good: an export comes and goes at any time.
class ExportTap final : public ChangeListener {
 public:
  explicit ExportTap(ChangeListener* next) : next_(next) {}

  void on_changes(const EntryChanges& changes) override;
  void on_replaced(Index applied) override;
  void on_event(const KeyEvent& event) override;
  EventMask wanted_events() const override;
  void on_published(const PublishedRef& message) override;
  std::size_t most_keys() const override;

  SlotExport* active = nullptr;

 private:
  ChangeListener* next_;  // may be null
};

}  // namespace synchrodb
