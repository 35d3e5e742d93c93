// The edits that turn an earlier copy of a large collection into a later one.
//
// Pieces that the two copies share are not looked at, so finding the edits costs what the changed
// pieces cost. After every edit the collection is a valid one: edits may be applied in any number
// of log entries, with snapshots in between. The last edit checks the result's hash.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "engine/base/codec.h"
#include "engine/base/work_budget.h"
#include "engine/types/collection.h"

namespace synchrodb {

// `weight`: the edit takes about as long to apply as so many bytes of new elements do.
using EmitEdit = std::function<void(std::string_view edit, std::size_t weight)>;

// Emits the edits in order. Both collections have the same type, and stay as they are while
// `budget` or `emit` park.
void write_delta(const Collection& before, const Collection& after, WorkBudget& budget,
                 const EmitEdit& emit);

// Reads one edit. Hostile input is safe. False: it is malformed, or made for another collection.
// `budget` may be null.
bool apply_edit(Collection& collection, ByteReader& in, WorkBudget* budget);

}  // namespace synchrodb
