// What keys held before somebody began to write them, to bring it back: for a script that exceeds
// its bounds.
//
// A short string or a small collection is copied at its first change. Of a long string the old
// bytes are noted instead, and of a large collection the old elements (types/old_elements.h), until
// it goes as a whole.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/env/hash_map.h"
#include "engine/keyspace/record.h"

namespace synchrodb {

class Keyspace;
class WorkBudget;

class Undo {
 public:
  // Notes every change of `keys` from here on, until it ends. At most one at a time.
  explicit Undo(Keyspace& keys);
  ~Undo();
  Undo(const Undo&) = delete;
  Undo& operator=(const Undo&) = delete;

  // Brings back what all keys held and when they expire, as writes of the entry `version`, and
  // notes no more. Parks in `budget`, if there are any.
  void apply(std::uint64_t version, WorkBudget* budget);

  // Frees the old elements in turns; nothing can be brought back afterwards.
  void forget(WorkBudget* budget);

  // Of the keyspace, before it changes a key; null: there is none yet. `whole`: its value is going
  // to be another one, or to go.
  void keep(std::string_view key, Record* record, bool whole);
  // The same before it changes no more than the expiry, and these bytes of a string.
  void keep_range(Record& record, std::size_t offset, std::size_t length);

 private:
  // Of a string that is still in the keyspace, and changes there.
  struct OldBytes {
    std::size_t size = 0;
    std::vector<std::pair<std::size_t, std::string>> overwritten = {};  // with their offsets
    std::size_t cost = 0;                                               // of noting them, in bytes
  };
  struct Before {
    std::unique_ptr<Record> record;  // no value: the key was absent, or see `place` and `bytes`
    bool present;
    Collection* place = nullptr;            // where the value still is, and changes
    std::unique_ptr<OldElements> old = {};  // to be brought back in the value
    std::unique_ptr<OldBytes> bytes = {};
  };

  Before* find(std::string_view key);
  void add(Before before);
  static void copy_old_text(Before& before, const Record& now);
  void bring_back(Before& before, std::uint64_t version, WorkBudget* budget);

  Keyspace* keys_;
  std::size_t events_;  // that had happened before
  std::vector<Before> before_;
  HashMap<std::string_view, std::size_t> known_;  // once there are many; the keys are the records'
};

}  // namespace synchrodb
