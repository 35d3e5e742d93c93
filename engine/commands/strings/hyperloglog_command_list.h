// The commands of HyperLogLogs: rows of the one table (command_table.h).
#pragma once

#include "engine/commands/handlers.h"
#include "engine/commands/table/command_table.h"

namespace synchrodb {

inline constexpr CommandSpec kHyperLogLogCommands[] = {
    {"pfadd", -2, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::pfadd,
     CommandGroup::kHyperLogLog, "key [element [element ...]]",
     "Adds elements to a HyperLogLog key. Creates the key if it doesn't exist.", "2.8.9",
     "O(1) to add every element.", 1},
    {"pfcount", -2, kRead, 1, -1, 1, &commands::pfcount, nullptr, CommandGroup::kHyperLogLog,
     "key [key ...]",
     "Returns the approximated cardinality of the set(s) observed by the HyperLogLog key(s).",
     "2.8.9",
     "O(1) with a very small average constant time when called with a single key. O(N) with N "
     "being the number of keys, and much bigger constant times, when called with multiple keys.",
     1},
    {"pfmerge", -2, kWrite | kDenyOom, 1, -1, 1, nullptr, &commands::pfmerge,
     CommandGroup::kHyperLogLog, "destkey [sourcekey [sourcekey ...]]",
     "Merges one or more HyperLogLog values into a single key.", "2.8.9",
     "O(N) to merge N HyperLogLogs, but with high constant times.", 1},
};

}  // namespace synchrodb
