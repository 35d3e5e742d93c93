// The commands of streams: rows of the one table (command_table.h).
#pragma once

#include "engine/commands/handlers.h"
#include "engine/commands/table/command_table.h"

namespace synchrodb {

inline constexpr CommandSpec kStreamCommands[] = {
    {"xack", -4, kWrite | kFast, 1, 1, 1, nullptr, &commands::xack, CommandGroup::kStream,
     "key group id [id ...]",
     "Returns the number of messages that were successfully acknowledged by the consumer group "
     "member of a stream.",
     "5.0.0", "O(1) for each message ID processed.", 1},
    {"xadd", -5, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::xadd,
     CommandGroup::kStream,
     "key [NOMKSTREAM] [<MAXLEN | MINID> [= | ~] threshold [LIMIT count]] <* | id> field value "
     "[field value ...]",
     "Appends a new message to a stream. Creates the key if it doesn't exist.", "5.0.0",
     "O(1) when adding a new entry, O(N) when trimming where N being the number of entries "
     "evicted.",
     1},
    {"xautoclaim", -6, kWrite | kFast, 1, 1, 1, nullptr, &commands::xautoclaim,
     CommandGroup::kStream, "key group consumer min-idle-time start [COUNT count] [JUSTID]",
     "Changes, or acquires, ownership of messages in a consumer group, as if the messages were "
     "delivered to as consumer group member.",
     "6.2.0", "O(1) if COUNT is small.", 1},
    {"xclaim", -6, kWrite | kFast, 1, 1, 1, nullptr, &commands::xclaim, CommandGroup::kStream,
     "key group consumer min-idle-time id [id ...] [IDLE ms] [TIME unix-time-milliseconds] "
     "[RETRYCOUNT count] [FORCE] [JUSTID] [LASTID lastid]",
     "Changes, or acquires, ownership of a message in a consumer group, as if the message was "
     "delivered a consumer group member.",
     "5.0.0", "O(log N) with N being the number of messages in the PEL of the consumer group.", 1},
    {"xdel", -3, kWrite | kFast, 1, 1, 1, nullptr, &commands::xdel, CommandGroup::kStream,
     "key id [id ...]", "Returns the number of messages after removing them from a stream.",
     "5.0.0", "O(1) for each single item to delete in the stream, regardless of the stream size.",
     1},
    {"xgroup", -2, kWrite, 2, 2, 1, nullptr, &commands::xgroup, CommandGroup::kStream,
     "<CREATE | CREATECONSUMER | DELCONSUMER | DESTROY | SETID | HELP> [key group ...]",
     "A container for consumer groups commands.", "5.0.0", "Depends on subcommand.", 1},
    {"xinfo", -2, kRead, 2, 2, 1, &commands::xinfo, nullptr, CommandGroup::kStream,
     "<CONSUMERS | GROUPS | STREAM | HELP> [key ...]",
     "A container for stream introspection commands.", "5.0.0", "Depends on subcommand.", 1},
    {"xlen", 2, kRead | kFast, 1, 1, 1, &commands::xlen, nullptr, CommandGroup::kStream, "key",
     "Return the number of messages in a stream.", "5.0.0", "O(1)", 1},
    {"xpending", -3, kRead, 1, 1, 1, &commands::xpending, nullptr, CommandGroup::kStream,
     "key group [[IDLE min-idle-time] start end count [consumer]]",
     "Returns the information and entries from a stream consumer group's pending entries list.",
     "5.0.0", "O(N) with N being the number of elements returned", 1},
    {"xrange", -4, kRead, 1, 1, 1, &commands::xrange, nullptr, CommandGroup::kStream,
     "key start end [COUNT count]", "Returns the messages from a stream within a range of IDs.",
     "5.0.0", "O(N) with N being the number of elements being returned", 1},
    {"xread", -4, kRead, 0, 0, 0, &commands::xread, nullptr, CommandGroup::kStream,
     "[COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]",
     "Returns messages from multiple streams with IDs greater than the ones requested.", "5.0.0",
     "O(N) with N being the number of elements returned", 1, kKeysAfterStreams},
    {"xreadgroup", -7, kWrite, 0, 0, 0, nullptr, &commands::xreadgroup, CommandGroup::kStream,
     "GROUP group consumer [COUNT count] [BLOCK milliseconds] [NOACK] STREAMS key [key ...] id "
     "[id ...]",
     "Returns new or historical messages from a stream for a consumer in a group.", "5.0.0",
     "O(M) with M being the number of elements returned", 1, kKeysAfterStreams},
    {"xrevrange", -4, kRead, 1, 1, 1, &commands::xrevrange, nullptr, CommandGroup::kStream,
     "key end start [COUNT count]",
     "Returns the messages from a stream within a range of IDs in reverse order.", "5.0.0",
     "O(N) with N being the number of elements returned", 1},
    {"xsetid", -3, kWrite | kFast | kDenyOom, 1, 1, 1, nullptr, &commands::xsetid,
     CommandGroup::kStream,
     "key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]",
     "An internal command for replicating stream values.", "5.0.0", "O(1)", 1},
    {"xtrim", -4, kWrite, 1, 1, 1, nullptr, &commands::xtrim, CommandGroup::kStream,
     "key <MAXLEN | MINID> [= | ~] threshold [LIMIT count]",
     "Deletes messages from the beginning of a stream.", "5.0.0",
     "O(N), with N being the number of evicted entries.", 1},
};

}  // namespace synchrodb
