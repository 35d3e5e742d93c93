// The commands of bitmaps: rows of the one table (command_table.h).
#pragma once

#include "engine/commands/handlers.h"
#include "engine/commands/table/command_table.h"

namespace synchrodb {

inline constexpr CommandSpec kBitCommands[] = {
    {"bitcount", -2, kRead, 1, 1, 1, &commands::bitcount, nullptr, CommandGroup::kBitmap,
     "key [start end [BYTE | BIT]]", "Counts set bits in a string.", "2.6.0", "O(N)", 1},
    {"bitfield", -2, kWrite | kDenyOom, 1, 1, 1, nullptr, &commands::bitfield,
     CommandGroup::kBitmap,
     "key [GET encoding offset | [OVERFLOW WRAP | SAT | FAIL] <SET encoding offset value | INCRBY "
     "encoding offset increment> [GET encoding offset | [OVERFLOW WRAP | SAT | FAIL] <SET encoding "
     "offset value | INCRBY encoding offset increment> ...]]",
     "Performs arbitrary bitfield integer operations on strings.", "3.2.0",
     "O(1) for each subcommand specified", 1},
    {"bitfield_ro", -2, kRead | kFast, 1, 1, 1, &commands::bitfield_ro, nullptr,
     CommandGroup::kBitmap, "key [GET encoding offset [GET encoding offset ...]]",
     "Performs arbitrary bitfield integer operations on strings. Read-only variant of BITFIELD.",
     "6.0.0", "O(1) for each subcommand specified", 1},
    {"bitop", -4, kWrite | kDenyOom, 2, -1, 1, nullptr, &commands::bitop, CommandGroup::kBitmap,
     "operation destkey key [key ...]", "Performs bitwise operations between strings.", "2.6.0",
     "O(N)", 1},
    {"bitpos", -3, kRead, 1, 1, 1, &commands::bitpos, nullptr, CommandGroup::kBitmap,
     "key bit [start [end [BYTE | BIT]]]", "Finds the first bit set or clear in a string.", "2.8.7",
     "O(N)", 1},
    {"getbit", 3, kRead | kFast, 1, 1, 1, &commands::getbit, nullptr, CommandGroup::kBitmap,
     "key offset", "Returns the bit value at offset in the string value stored at key.", "2.2.0",
     "O(1)", 1},
    {"setbit", 4, kWrite | kDenyOom, 1, 1, 1, nullptr, &commands::setbit, CommandGroup::kBitmap,
     "key offset value", "Sets or clears the bit at offset in the string value stored at key.",
     "2.2.0", "O(1)", 1},
};

}  // namespace synchrodb
