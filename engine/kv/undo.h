// What keys held before somebody began to write them, to bring it back: for a script that exceeds
// its bounds.
//
// A string or a small collection is copied at its first change. A large one notes its old elements
// instead (types/old_elements.h), until it goes as a whole.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "engine/env/hash_map.h"
#include "engine/kv/record.h"

namespace synchrodb {

class Keyspace;
class Turns;

class Undo {
 public:
  // Notes every change of `keys` from here on, until it ends. At most one at a time.
  explicit Undo(Keyspace& keys);
  ~Undo();
  Undo(const Undo&) = delete;
  Undo& operator=(const Undo&) = delete;

  // Brings back what all keys held and when they expire, as writes of the entry `version`, and
  // notes no more. Parks in `turns`, if there are any.
  void apply(std::uint64_t version, Turns* turns);

  // Frees the old elements in turns; nothing can be brought back afterwards.
  void forget(Turns* turns);

  // Of the keyspace, before it changes a key; null: there is none yet. `whole`: its value is going
  // to be another one, or to go.
  void keep(std::string_view key, Record* record, bool whole);

 private:
  struct Before {
    std::unique_ptr<Record> record;  // without a value if the key was absent, or while `place`
    bool present;
    Collection* place = nullptr;            // where the value still is, and changes
    std::unique_ptr<OldElements> old = {};  // to be brought back in the value
  };

  Before* find(std::string_view key);
  void add(Before before);
  void bring_back(Before& before, std::uint64_t version, Turns* turns);

  Keyspace* keys_;
  std::size_t events_;  // that had happened before
  std::vector<Before> before_;
  HashMap<std::string_view, std::size_t> known_;  // once there are many; the keys are the records'
};

}  // namespace synchrodb
