// Keys as they travel from one group's log to another's. Numbers are varints (codec.h).
//
//   batch = item*
//   item  = database key (0                       the key is gone
//                        | 4                      its string is a batch, which takes its place
//                        | form count bytes end)  a value, or a piece of one
//   form  = 1 (a string) | 2 (a small collection) | 3 (more of the last piece)
//           | 5 (edits of the large collection that the key holds) | 5 + Type (a large one)
//   end   = 0 (more follows) | 1 expiry version
//
// `bytes` are `count` parts of the value, as in a snapshot (snapshot_format.h), or so many edits
// (types/delta/delta_format.h).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/work_budget.h"
#include "engine/keyspace/databases.h"

namespace synchrodb {

void pack_gone(std::size_t database, std::string_view key, std::string& out);
// Appends the record from the part `done` on, until `out` has about `limit` bytes, and adds to
// `done`. True when all of it is out.
bool pack_record(std::size_t database, const Record& record, std::size_t& done, std::size_t limit,
                 std::string& out);

// Each piece of a value repeats its key. So that a long key leaves room for as much of its value, a
// move raises the limit of the key batch `out` to this.
inline std::size_t limit_with_room_for(std::string_view key, const std::string& out,
                                       std::size_t limit) {
  return std::max(limit, out.size() + 2 * key.size());
}

// What travels with a value.
struct BatchedKey {
  std::size_t database;
  std::string_view name;
  std::int64_t expiry_ms;
  std::uint64_t version;
};
// As pack_record.
bool pack_value(const BatchedKey& key, const Value& value, std::size_t& done, std::size_t limit,
                std::string& out);
// `ends`: they are the last ones.
void pack_edits(const BatchedKey& key, std::size_t count, std::string_view edits, bool ends,
                std::string& out);

// A key batch that one element has made too large for a request, as several of about `limit` bytes.
// They gather it under `spare_key`, which the receiver has no other use for.
std::vector<std::string> cut_batch(std::string_view key_batch, std::string_view spare_key,
                                   std::size_t limit);

struct Unpacking {
  Databases& databases;
  std::uint64_t version;  // of the entry that is being applied
  // Keys keep the versions that they had, none of which is above `version`.
  bool keeps_versions;
  std::function<bool(std::uint16_t slot)> expects;
  WorkBudget* budget = nullptr;
};

// Hostile input is safe. False: it is malformed, or has a key of an unexpected slot; the items
// before that one are written.
bool unpack(std::string_view key_batch, const Unpacking& into);

}  // namespace synchrodb
