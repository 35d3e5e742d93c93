// The commands of sorted sets: rows of the one table (command_table.h).
#pragma once

#include "engine/commands/handlers.h"
#include "engine/commands/table/command_table.h"

namespace synchrodb {

inline constexpr CommandSpec kSortedSetCommands[] = {
    {"bzmpop", -5, kWrite | kBlocking, 0, 0, 0, nullptr, &commands::bzmpop,
     CommandGroup::kSortedSet, "timeout numkeys key [key ...] <MIN | MAX> [COUNT count]",
     "Removes and returns members with scores in a sorted set, or waits until there is one.",
     "7.0.0",
     "O(K) + O(M*log(N)) where K is the number of provided keys, N being the number of elements in "
     "the sorted set, and M being the number of elements popped",
     1, 2},
    {"bzpopmax", -3, kWrite | kFast | kBlocking, 1, -2, 1, nullptr, &commands::bzpopmax,
     CommandGroup::kSortedSet, "key [key ...] timeout",
     "Removes and returns the member with the highest score from a sorted set, or waits until "
     "there "
     "is one.",
     "5.0.0", "O(log(N)) with N being the number of elements in the sorted set", 1},
    {"bzpopmin", -3, kWrite | kFast | kBlocking, 1, -2, 1, nullptr, &commands::bzpopmin,
     CommandGroup::kSortedSet, "key [key ...] timeout",
     "Removes and returns the member with the lowest score from a sorted set, or waits until there "
     "is one.",
     "5.0.0", "O(log(N)) with N being the number of elements in the sorted set", 1},
    {"zadd", -4, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::zadd,
     CommandGroup::kSortedSet,
     "key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...]",
     "Adds one or more members to a sorted set, or updates its score if it already exists.",
     "1.2.0", "O(log(N)) for each item added, where N is the number of elements in the sorted set",
     1},
    {"zcard", 2, kRead | kFast, 1, 1, 1, &commands::zcard, nullptr, CommandGroup::kSortedSet, "key",
     "Gets the number of members in a sorted set.", "1.2.0", "O(1)", 1},
    {"zcount", 4, kRead | kFast, 1, 1, 1, &commands::zcount, nullptr, CommandGroup::kSortedSet,
     "key min max", "Counts the members in a sorted set with scores within the given values.",
     "2.0.0", "O(log(N)) with N being the number of elements in the sorted set", 1},
    {"zdiff", -3, kRead, 0, 0, 0, &commands::zdiff, nullptr, CommandGroup::kSortedSet,
     "numkeys key [key ...] [WITHSCORES]", "Subtracts multiple sorted sets.", "6.2.0",
     "O(L + (N-K)log(N)) worst case where L is the total number of elements in all the sets, N is "
     "the size of the first set, and K is the size of the result set",
     1, 1},
    {"zdiffstore", -4, kWrite | kDenyOom, 1, 1, 1, nullptr, &commands::zdiffstore,
     CommandGroup::kSortedSet, "destination numkeys key [key ...]",
     "Subtracts multiple sorted sets and stores the resulting sorted set in a new key.", "6.2.0",
     "O(L + (N-K)log(N)) worst case where L is the total number of elements in all the sets, N is "
     "the size of the first set, and K is the size of the result set",
     1, 2},
    {"zincrby", 4, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::zincrby,
     CommandGroup::kSortedSet, "key increment member",
     "Increments the score of a member in a sorted set.", "1.2.0",
     "O(log(N)) where N is the number of elements in the sorted set", 1},
    {"zinter", -3, kRead, 0, 0, 0, &commands::zinter, nullptr, CommandGroup::kSortedSet,
     "numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE SUM | MIN | MAX] [WITHSCORES]",
     "Intersects multiple sorted sets.", "6.2.0",
     "O(N*K)+O(M*log(M)) worst case with N being the smallest input sorted set, K being the number "
     "of input sorted sets and M being the number of elements in the resulting sorted set",
     1, 1},
    {"zintercard", -3, kRead, 0, 0, 0, &commands::zintercard, nullptr, CommandGroup::kSortedSet,
     "numkeys key [key ...] [LIMIT limit]",
     "Intersects multiple sorted sets and returns the cardinality of the result.", "7.0.0",
     "O(N*K) worst case with N being the smallest input sorted set, K being the number of input "
     "sorted sets",
     1, 1},
    {"zinterstore", -4, kWrite | kDenyOom, 1, 1, 1, nullptr, &commands::zinterstore,
     CommandGroup::kSortedSet,
     "destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE SUM | MIN | MAX]",
     "Intersects multiple sorted sets and stores the resulting sorted set in a new key.", "2.0.0",
     "O(N*K)+O(M*log(M)) worst case with N being the smallest input sorted set, K being the number "
     "of input sorted sets and M being the number of elements in the resulting sorted set",
     1, 2},
    {"zlexcount", 4, kRead | kFast, 1, 1, 1, &commands::zlexcount, nullptr,
     CommandGroup::kSortedSet, "key min max",
     "Counts the number of members in a sorted set between a given lexicographical range.", "2.8.9",
     "O(log(N)) with N being the number of elements in the sorted set", 1},
    {"zmpop", -4, kWrite, 0, 0, 0, nullptr, &commands::zmpop, CommandGroup::kSortedSet,
     "numkeys key [key ...] <MIN | MAX> [COUNT count]",
     "Removes and returns members with scores in a sorted set.", "7.0.0",
     "O(K) + O(M*log(N)) where K is the number of provided keys, N being the number of elements in "
     "the sorted set, and M being the number of elements popped",
     1, 1},
    {"zmscore", -3, kRead | kFast, 1, 1, 1, &commands::zmscore, nullptr, CommandGroup::kSortedSet,
     "key member [member ...]", "Gets the score associated with the given members in a sorted set.",
     "6.2.0", "O(N) where N is the number of members being requested", 1},
    {"zpopmax", -2, kWrite | kFast, 1, 1, 1, nullptr, &commands::zpopmax, CommandGroup::kSortedSet,
     "key [count]", "Removes and returns members with the highest scores in a sorted set.", "5.0.0",
     "O(log(N)*M) with N being the number of elements in the sorted set, and M being the number of "
     "elements popped",
     1},
    {"zpopmin", -2, kWrite | kFast, 1, 1, 1, nullptr, &commands::zpopmin, CommandGroup::kSortedSet,
     "key [count]", "Removes and returns members with the lowest scores in a sorted set.", "5.0.0",
     "O(log(N)*M) with N being the number of elements in the sorted set, and M being the number of "
     "elements popped",
     1},
    {"zrandmember", -2, kRead, 1, 1, 1, &commands::zrandmember, nullptr, CommandGroup::kSortedSet,
     "key [count [WITHSCORES]]", "Gets one or multiple random elements from a sorted set.", "6.2.0",
     "O(N) where N is the number of elements returned", 1},
    {"zrange", -4, kRead, 1, 1, 1, &commands::zrange, nullptr, CommandGroup::kSortedSet,
     "key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]",
     "Returns a range of members in a sorted set.", "1.2.0",
     "O(log(N)+M) with N being the number of elements in the sorted set and M the number of "
     "elements returned",
     1},
    {"zrangebylex", -4, kRead, 1, 1, 1, &commands::zrangebylex, nullptr, CommandGroup::kSortedSet,
     "key min max [LIMIT offset count]",
     "Returns a range of members in a sorted set, by lexicographical range.", "2.8.9",
     "O(log(N)+M) with N being the number of elements in the sorted set and M the number of "
     "elements being returned. If M is constant (e.g. always asking for the first 10 elements with "
     "LIMIT), you can consider it O(log(N))",
     1},
    {"zrangebyscore", -4, kRead, 1, 1, 1, &commands::zrangebyscore, nullptr,
     CommandGroup::kSortedSet, "key min max [WITHSCORES] [LIMIT offset count]",
     "Returns a range of members in a sorted set, by score.", "1.0.5",
     "O(log(N)+M) with N being the number of elements in the sorted set and M the number of "
     "elements being returned. If M is constant (e.g. always asking for the first 10 elements with "
     "LIMIT), you can consider it O(log(N))",
     1},
    {"zrangestore", -5, kWrite | kDenyOom, 1, 2, 1, nullptr, &commands::zrangestore,
     CommandGroup::kSortedSet, "dst src min max [BYSCORE | BYLEX] [REV] [LIMIT offset count]",
     "Stores a range of members from sorted set into another key.", "6.2.0",
     "O(log(N)+M) with N being the number of elements in the sorted set and M the number of "
     "elements stored into the destination key",
     1},
    {"zrank", 3, kRead | kFast, 1, 1, 1, &commands::zrank, nullptr, CommandGroup::kSortedSet,
     "key member", "Determines the index of a member in a sorted set.", "2.0.0", "O(log(N))", 1},
    {"zrem", -3, kWrite | kFast, 1, 1, 1, nullptr, &commands::zrem, CommandGroup::kSortedSet,
     "key member [member ...]", "Removes one or more members from a sorted set.", "1.2.0",
     "O(M*log(N)) with N being the number of elements in the sorted set and M the number of "
     "elements to be removed",
     1},
    {"zremrangebylex", 4, kWrite, 1, 1, 1, nullptr, &commands::zremrangebylex,
     CommandGroup::kSortedSet, "key min max",
     "Removes all members in a sorted set between the given lexicographical range.", "2.8.9",
     "O(log(N)+M) with N being the number of elements in the sorted set and M the number of "
     "elements removed by the operation",
     1},
    {"zremrangebyrank", 4, kWrite, 1, 1, 1, nullptr, &commands::zremrangebyrank,
     CommandGroup::kSortedSet, "key start stop",
     "Removes all members in a sorted set within the given indexes.", "2.0.0",
     "O(log(N)+M) with N being the number of elements in the sorted set and M the number of "
     "elements removed by the operation",
     1},
    {"zremrangebyscore", 4, kWrite, 1, 1, 1, nullptr, &commands::zremrangebyscore,
     CommandGroup::kSortedSet, "key min max",
     "Removes all members in a sorted set within the given scores.", "1.2.0",
     "O(log(N)+M) with N being the number of elements in the sorted set and M the number of "
     "elements removed by the operation",
     1},
    {"zrevrange", -4, kRead, 1, 1, 1, &commands::zrevrange, nullptr, CommandGroup::kSortedSet,
     "key start stop [WITHSCORES]",
     "Returns a range of members in a sorted set, by index, with scores ordered from high to low.",
     "1.2.0",
     "O(log(N)+M) with N being the number of elements in the sorted set and M the number of "
     "elements returned",
     1},
    {"zrevrangebylex", -4, kRead, 1, 1, 1, &commands::zrevrangebylex, nullptr,
     CommandGroup::kSortedSet, "key max min [LIMIT offset count]",
     "Returns a range of members in a sorted set, by lexicographical range, ordered from higher to "
     "lower strings.",
     "2.8.9",
     "O(log(N)+M) with N being the number of elements in the sorted set and M the number of "
     "elements being returned. If M is constant (e.g. always asking for the first 10 elements with "
     "LIMIT), you can consider it O(log(N))",
     1},
    {"zrevrangebyscore", -4, kRead, 1, 1, 1, &commands::zrevrangebyscore, nullptr,
     CommandGroup::kSortedSet, "key max min [WITHSCORES] [LIMIT offset count]",
     "Returns a range of members in a sorted set, by score, with scores ordered from high to low.",
     "2.2.0",
     "O(log(N)+M) with N being the number of elements in the sorted set and M the number of "
     "elements being returned. If M is constant (e.g. always asking for the first 10 elements with "
     "LIMIT), you can consider it O(log(N))",
     1},
    {"zrevrank", 3, kRead | kFast, 1, 1, 1, &commands::zrevrank, nullptr, CommandGroup::kSortedSet,
     "key member",
     "Determines the index of a member in a sorted set, with scores ordered from high to low.",
     "2.0.0", "O(log(N))", 1},
    {"zscan", -3, kRead, 1, 1, 1, &commands::zscan, nullptr, CommandGroup::kSortedSet,
     "key cursor [MATCH pattern] [COUNT count]",
     "Iterates over the members of a sorted set and their scores.", "2.8.0",
     "O(1) for every call, O(N) for a complete iteration", 1},
    {"zscore", 3, kRead | kFast, 1, 1, 1, &commands::zscore, nullptr, CommandGroup::kSortedSet,
     "key member", "Gets the score associated with the given member in a sorted set.", "1.2.0",
     "O(1)", 1},
    {"zunion", -3, kRead, 0, 0, 0, &commands::zunion, nullptr, CommandGroup::kSortedSet,
     "numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE SUM | MIN | MAX] [WITHSCORES]",
     "Adds multiple sorted sets.", "6.2.0",
     "O(N)+O(M*log(M)) with N being the sum of the sizes of the input sorted sets, and M being the "
     "number of elements in the resulting sorted set",
     1, 1},
    {"zunionstore", -4, kWrite | kDenyOom, 1, 1, 1, nullptr, &commands::zunionstore,
     CommandGroup::kSortedSet,
     "destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE SUM | MIN | MAX]",
     "Adds multiple sorted sets and stores the resulting sorted set in a new key.", "2.0.0",
     "O(N)+O(M log(M)) with N being the sum of the sizes of the input sorted sets, and M being the "
     "number of elements in the resulting sorted set",
     1, 2},
};

}  // namespace synchrodb
