// The commands of lists: rows of the one table (command_table.h).
#pragma once

#include "engine/commands/handlers.h"
#include "engine/commands/table/command_table.h"

namespace synchrodb {

inline constexpr CommandSpec kListCommands[] = {
    {"blmove", 6, kWrite | kDenyOom | kBlocking, 1, 2, 1, nullptr, &commands::blmove,
     CommandGroup::kList, "source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout",
     "Pops an element from a list, pushes it to another list and returns it; or waits until there "
     "is one.",
     "6.2.0", "O(1)", 1},
    {"blmpop", -5, kWrite | kBlocking, 0, 0, 0, nullptr, &commands::blmpop, CommandGroup::kList,
     "timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count]",
     "Pops elements from a list, or waits until there is one.", "7.0.0",
     "O(N+M) where N is the number of provided keys and M is the number of elements returned", 1,
     2},
    {"blpop", -3, kWrite | kBlocking, 1, -2, 1, nullptr, &commands::blpop, CommandGroup::kList,
     "key [key ...] timeout",
     "Removes and gets the first element in a list, or waits until there is one.", "2.0.0",
     "O(N) where N is the number of provided keys", 1},
    {"brpop", -3, kWrite | kBlocking, 1, -2, 1, nullptr, &commands::brpop, CommandGroup::kList,
     "key [key ...] timeout",
     "Removes and gets the last element in a list, or waits until there is one.", "2.0.0",
     "O(N) where N is the number of provided keys", 1},
    {"brpoplpush", 4, kWrite | kDenyOom | kBlocking, 1, 2, 1, nullptr, &commands::brpoplpush,
     CommandGroup::kList, "source destination timeout",
     "Removes the last element in a list, prepends it to another list and returns it; or waits "
     "until there is one.",
     "2.2.0", "O(1)", 1},
    {"lindex", 3, kRead, 1, 1, 1, &commands::lindex, nullptr, CommandGroup::kList, "key index",
     "Gets an element from a list by its index.", "1.0.0",
     "O(N) where N is the number of elements to traverse to get to the element at index. This "
     "makes asking for the first or the last element of the list O(1)",
     1},
    {"linsert", 5, kWrite | kDenyOom, 1, 1, 1, nullptr, &commands::linsert, CommandGroup::kList,
     "key <BEFORE | AFTER> pivot element",
     "Inserts an element before or after another element in a list.", "2.2.0",
     "O(N) where N is the number of elements to traverse before seeing the value pivot. This means "
     "that inserting somewhere on the left end on the list (head) can be considered O(1) and "
     "inserting somewhere on the right end (tail) is O(N)",
     1},
    {"llen", 2, kRead | kFast, 1, 1, 1, &commands::llen, nullptr, CommandGroup::kList, "key",
     "Gets the length of a list.", "1.0.0", "O(1)", 1},
    {"lmove", 5, kWrite | kDenyOom, 1, 2, 1, nullptr, &commands::lmove, CommandGroup::kList,
     "source destination <LEFT | RIGHT> <LEFT | RIGHT>",
     "Pops an element from a list, pushes it to another list and returns it.", "6.2.0", "O(1)", 1},
    {"lmpop", -4, kWrite, 0, 0, 0, nullptr, &commands::lmpop, CommandGroup::kList,
     "numkeys key [key ...] <LEFT | RIGHT> [COUNT count]", "Pops elements from a list.", "7.0.0",
     "O(N+M) where N is the number of provided keys and M is the number of elements returned", 1,
     1},
    {"lpop", -2, kWrite | kFast, 1, 1, 1, nullptr, &commands::lpop, CommandGroup::kList,
     "key [count]", "Removes and gets the first elements in a list.", "1.0.0",
     "O(N) where N is the number of elements returned", 1},
    {"lpos", -3, kRead, 1, 1, 1, &commands::lpos, nullptr, CommandGroup::kList,
     "key element [RANK rank] [COUNT num-matches] [MAXLEN len]",
     "Returns the index of matching elements on a list.", "6.0.6",
     "O(N) where N is the number of elements in the list, for the average case. When searching for "
     "elements near the head or the tail of the list, or when the MAXLEN option is provided, the "
     "command may run in constant time",
     1},
    {"lpush", -3, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::lpush,
     CommandGroup::kList, "key element [element ...]",
     "Prepends one or multiple elements to a list.", "1.0.0",
     "O(1) for each element added, so O(N) to add N elements when the command is called with "
     "multiple arguments",
     1},
    {"lpushx", -3, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::lpushx,
     CommandGroup::kList, "key element [element ...]",
     "Prepends an element to a list, only if the list exists.", "2.2.0",
     "O(1) for each element added, so O(N) to add N elements when the command is called with "
     "multiple arguments",
     1},
    {"lrange", 4, kRead, 1, 1, 1, &commands::lrange, nullptr, CommandGroup::kList, "key start stop",
     "Gets a range of elements from a list.", "1.0.0",
     "O(S+N) where S is the distance of start offset from HEAD for small lists, from nearest end "
     "(HEAD or TAIL) for large lists; and N is the number of elements in the specified range",
     1},
    {"lrem", 4, kWrite, 1, 1, 1, nullptr, &commands::lrem, CommandGroup::kList, "key count element",
     "Removes elements from a list.", "1.0.0",
     "O(N+M) where N is the length of the list and M is the number of elements removed", 1},
    {"lset", 4, kWrite | kDenyOom, 1, 1, 1, nullptr, &commands::lset, CommandGroup::kList,
     "key index element", "Sets the value of an element in a list by its index.", "1.0.0",
     "O(N) where N is the length of the list. Setting either the first or the last element of the "
     "list is O(1)",
     1},
    {"ltrim", 4, kWrite, 1, 1, 1, nullptr, &commands::ltrim, CommandGroup::kList, "key start stop",
     "Trims a list to the specified range.", "1.0.0",
     "O(N) where N is the number of elements to be removed by the operation", 1},
    {"rpop", -2, kWrite | kFast, 1, 1, 1, nullptr, &commands::rpop, CommandGroup::kList,
     "key [count]", "Removes and gets the last elements in a list.", "1.0.0",
     "O(N) where N is the number of elements returned", 1},
    {"rpoplpush", 3, kWrite | kDenyOom, 1, 2, 1, nullptr, &commands::rpoplpush, CommandGroup::kList,
     "source destination",
     "Removes the last element in a list, prepends it to another list and returns it.", "1.2.0",
     "O(1)", 1},
    {"rpush", -3, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::rpush,
     CommandGroup::kList, "key element [element ...]",
     "Appends one or multiple elements to a list.", "1.0.0",
     "O(1) for each element added, so O(N) to add N elements when the command is called with "
     "multiple arguments",
     1},
    {"rpushx", -3, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::rpushx,
     CommandGroup::kList, "key element [element ...]",
     "Appends an element to a list, only if the list exists.", "2.2.0",
     "O(1) for each element added, so O(N) to add N elements when the command is called with "
     "multiple arguments",
     1},
};

}  // namespace synchrodb
