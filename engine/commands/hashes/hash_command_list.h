// The commands of hashes: rows of the one table (command_table.h).
#pragma once

#include "engine/commands/handlers.h"
#include "engine/commands/table/command_table.h"

namespace synchrodb {

inline constexpr CommandSpec kHashCommands[] = {
    {"hdel", -3, kWrite | kFast, 1, 1, 1, nullptr, &commands::hdel, CommandGroup::kHash,
     "key field [field ...]", "Deletes one or more hash fields.", "2.0.0",
     "O(N) where N is the number of fields to be removed", 1},
    {"hexists", 3, kRead | kFast, 1, 1, 1, &commands::hexists, nullptr, CommandGroup::kHash,
     "key field", "Determines if a hash field exists.", "2.0.0", "O(1)", 1},
    {"hget", 3, kRead | kFast, 1, 1, 1, &commands::hget, nullptr, CommandGroup::kHash, "key field",
     "Gets the value of a hash field.", "2.0.0", "O(1)", 1},
    {"hgetall", 2, kRead, 1, 1, 1, &commands::hgetall, nullptr, CommandGroup::kHash, "key",
     "Gets all the fields and values in a hash.", "2.0.0", "O(N) where N is the size of the hash",
     1},
    {"hincrby", 4, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::hincrby,
     CommandGroup::kHash, "key field increment",
     "Increments the integer value of a hash field by the given number.", "2.0.0", "O(1)", 1},
    {"hincrbyfloat", 4, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::hincrbyfloat,
     CommandGroup::kHash, "key field increment",
     "Increments the float value of a hash field by the given amount.", "2.6.0", "O(1)", 1},
    {"hkeys", 2, kRead, 1, 1, 1, &commands::hkeys, nullptr, CommandGroup::kHash, "key",
     "Gets all the fields in a hash.", "2.0.0", "O(N) where N is the size of the hash", 1},
    {"hlen", 2, kRead | kFast, 1, 1, 1, &commands::hlen, nullptr, CommandGroup::kHash, "key",
     "Gets the number of fields in a hash.", "2.0.0", "O(1)", 1},
    {"hmget", -3, kRead | kFast, 1, 1, 1, &commands::hmget, nullptr, CommandGroup::kHash,
     "key field [field ...]", "Gets the values of all the given hash fields.", "2.0.0",
     "O(N) where N is the number of fields being requested", 1},
    {"hmset", -4, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::hmset,
     CommandGroup::kHash, "key field value [field value ...]",
     "Sets multiple hash fields to multiple values.", "2.0.0",
     "O(N) where N is the number of fields being set", 1},
    {"hrandfield", -2, kRead, 1, 1, 1, &commands::hrandfield, nullptr, CommandGroup::kHash,
     "key [count [WITHVALUES]]", "Gets one or multiple random fields from a hash.", "6.2.0",
     "O(N) where N is the number of fields returned", 1},
    {"hscan", -3, kRead, 1, 1, 1, &commands::hscan, nullptr, CommandGroup::kHash,
     "key cursor [MATCH pattern] [COUNT count]", "Iterates over hash fields and associated values.",
     "2.8.0", "O(1) for every call, O(N) for a complete iteration", 1},
    {"hset", -4, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::hset, CommandGroup::kHash,
     "key field value [field value ...]", "Sets the string value of a hash field.", "2.0.0",
     "O(1) for each field/value pair added, so O(N) to add N field/value pairs when the command is "
     "called with multiple field/value pairs",
     1},
    {"hsetnx", 4, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::hsetnx,
     CommandGroup::kHash, "key field value",
     "Sets the value of a hash field, only if the field does not exist.", "2.0.0", "O(1)", 1},
    {"hstrlen", 3, kRead | kFast, 1, 1, 1, &commands::hstrlen, nullptr, CommandGroup::kHash,
     "key field", "Gets the length of the value of a hash field.", "3.2.0", "O(1)", 1},
    {"hvals", 2, kRead, 1, 1, 1, &commands::hvals, nullptr, CommandGroup::kHash, "key",
     "Gets all the values in a hash.", "2.0.0", "O(N) where N is the size of the hash", 1},
};

}  // namespace synchrodb
