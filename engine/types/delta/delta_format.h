// How the edits of delta.h are written. Numbers are varints (codec.h); an id is two of them.
#pragma once

#include <cstdint>

namespace synchrodb {

// The first byte of an edit; the numbers are in logs. Behind each: what follows it.
enum class DeltaEdit : std::uint8_t {
  kCheck = 0,  // Collection::hash(), fixed64
  // Hashes, sets and sorted sets.
  kPut = 1,    // name; a hash's value, or a score as fixed64
  kErase = 2,  // name
  // Lists.
  kInsert = 3,      // index, element
  kEraseRange = 4,  // index, count (at most Collection::kMaxPerPiece)
  // Streams.
  kPutEntry = 5,       // id, fields
  kEraseEntry = 6,     // id
  kCounters = 7,       // last id, greatest deleted id, entries added
  kPutGroup = 8,       // group, last delivered id, entries read (signed)
  kEraseGroup = 9,     // group
  kPutConsumer = 10,   // group, name, number, time seen (signed)
  kPutPending = 11,    // group, id, consumer's number, time delivered (signed), deliveries
  kErasePending = 12,  // group, id
  // Hashes.
  kFieldExpiry = 13,  // name, expiry (signed; kNoExpiry removes it)
};

}  // namespace synchrodb
