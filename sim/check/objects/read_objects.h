// Reads histories of sets, queues, counters and banks as Jepsen writes them.
#pragma once

#include <string_view>

#include "sim/check/formats/events.h"
#include "sim/check/objects/object_history.h"

namespace synchrodb::check {

struct ObjectsResult : EventsResult {
  ObjectHistory history;
  bool only_final_reads = false;  // the others count as unanswered
};

enum class CountedReads : std::uint8_t {
  kAll,
  // If some are marked `:final? true`, only those: so Maelstrom records objects that are
  // eventually consistent.
  kFinal,
  kLagging,  // all reads of such an object. For both, a counter that reads as nil is at 0
};

// Never crashes: whatever the bytes are, there is a history or an error. A counter understands
// increment and decrement for add too; a dequeue that failed is one that found nothing out.
ObjectsResult read_objects(std::string_view bytes, ObjectModel model,
                           const ReadOptions& options = {},
                           CountedReads reads = CountedReads::kAll);

}  // namespace synchrodb::check
