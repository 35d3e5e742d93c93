// The commands of sets: rows of the one table (command_table.h).
#pragma once

#include "engine/commands/handlers.h"
#include "engine/commands/table/command_table.h"

namespace synchrodb {

inline constexpr CommandSpec kSetCommands[] = {
    {"sadd", -3, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::sadd, CommandGroup::kSet,
     "key member [member ...]", "Adds one or more members to a set.", "1.0.0",
     "O(1) for each element added, so O(N) to add N elements when the command is called with "
     "multiple arguments",
     1},
    {"scard", 2, kRead | kFast, 1, 1, 1, &commands::scard, nullptr, CommandGroup::kSet, "key",
     "Gets the number of members in a set.", "1.0.0", "O(1)", 1},
    {"sdiff", -2, kRead, 1, -1, 1, &commands::sdiff, nullptr, CommandGroup::kSet, "key [key ...]",
     "Subtracts multiple sets.", "1.0.0",
     "O(N) where N is the total number of elements in all given sets", 1},
    {"sdiffstore", -3, kWrite | kDenyOom, 1, -1, 1, nullptr, &commands::sdiffstore,
     CommandGroup::kSet, "destination key [key ...]",
     "Subtracts multiple sets and stores the resulting set in a key.", "1.0.0",
     "O(N) where N is the total number of elements in all given sets", 1},
    {"sinter", -2, kRead, 1, -1, 1, &commands::sinter, nullptr, CommandGroup::kSet, "key [key ...]",
     "Intersects multiple sets.", "1.0.0",
     "O(N*M) worst case where N is the cardinality of the smallest set and M is the number of sets",
     1},
    {"sintercard", -3, kRead, 0, 0, 0, &commands::sintercard, nullptr, CommandGroup::kSet,
     "numkeys key [key ...] [LIMIT limit]",
     "Intersects multiple sets and returns the cardinality of the result.", "7.0.0",
     "O(N*M) worst case where N is the cardinality of the smallest set and M is the number of sets",
     1, 1},
    {"sinterstore", -3, kWrite | kDenyOom, 1, -1, 1, nullptr, &commands::sinterstore,
     CommandGroup::kSet, "destination key [key ...]",
     "Intersects multiple sets and stores the resulting set in a key.", "1.0.0",
     "O(N*M) worst case where N is the cardinality of the smallest set and M is the number of sets",
     1},
    {"sismember", 3, kRead | kFast, 1, 1, 1, &commands::sismember, nullptr, CommandGroup::kSet,
     "key member", "Determines if a given value is a member of a set.", "1.0.0", "O(1)", 1},
    {"smembers", 2, kRead, 1, 1, 1, &commands::smembers, nullptr, CommandGroup::kSet, "key",
     "Gets all the members in a set.", "1.0.0", "O(N) where N is the set cardinality", 1},
    {"smismember", -3, kRead | kFast, 1, 1, 1, &commands::smismember, nullptr, CommandGroup::kSet,
     "key member [member ...]",
     "Returns the membership associated with the given elements for a set.", "6.2.0",
     "O(N) where N is the number of elements being checked for membership", 1},
    {"smove", 4, kWrite | kFast, 1, 2, 1, nullptr, &commands::smove, CommandGroup::kSet,
     "source destination member", "Moves a member from one set to another.", "1.0.0", "O(1)", 1},
    {"spop", -2, kWrite | kFast, 1, 1, 1, nullptr, &commands::spop, CommandGroup::kSet,
     "key [count]", "Removes and returns one or multiple random members from a set.", "1.0.0",
     "Without the count argument O(1), otherwise O(N) where N is the value of the passed count", 1},
    {"srandmember", -2, kRead, 1, 1, 1, &commands::srandmember, nullptr, CommandGroup::kSet,
     "key [count]", "Gets one or multiple random members from a set.", "1.0.0",
     "Without the count argument O(1), otherwise O(N) where N is the absolute value of the passed "
     "count",
     1},
    {"srem", -3, kWrite | kFast, 1, 1, 1, nullptr, &commands::srem, CommandGroup::kSet,
     "key member [member ...]", "Removes one or more members from a set.", "1.0.0",
     "O(N) where N is the number of members to be removed", 1},
    {"sscan", -3, kRead, 1, 1, 1, &commands::sscan, nullptr, CommandGroup::kSet,
     "key cursor [MATCH pattern] [COUNT count]", "Iterates over the members of a set.", "2.8.0",
     "O(1) for every call, O(N) for a complete iteration", 1},
    {"sunion", -2, kRead, 1, -1, 1, &commands::sunion, nullptr, CommandGroup::kSet, "key [key ...]",
     "Adds multiple sets.", "1.0.0",
     "O(N) where N is the total number of elements in all given sets", 1},
    {"sunionstore", -3, kWrite | kDenyOom, 1, -1, 1, nullptr, &commands::sunionstore,
     CommandGroup::kSet, "destination key [key ...]",
     "Adds multiple sets and stores the resulting set in a key.", "1.0.0",
     "O(N) where N is the total number of elements in all given sets", 1},
};

}  // namespace synchrodb
