// SYNCHRODB.EVICT, by which a leader puts its choice of keys into the log.
#include "consensus/defects.h"
#include "engine/base/numbers.h"
#include "engine/commands/keys/rows.h"
#include "engine/keyspace/databases.h"
#include "engine/placement/shard_state.h"

namespace synchrodb::commands {
namespace {

// A key that was written since the leader chose it stays: it is in use, and may have lost its
// expiry.
Reply evict(WriteContext& context, Args args) {
  std::int64_t evicted = 0;
  for (Args rest = args.subspan(1); rest.size() >= 3; rest = rest.subspan(3)) {
    const auto database = static_cast<std::size_t>(parse_integer(rest[0]).value_or(-1));
    const KeyRef key(rest[1]);
    if (database >= kDatabases || !context.shards->may_write(key.slot)) continue;
    WriteContext there = context.with(context.databases->at(database));
    const Record* record = there.find(key);
    if (record == nullptr) continue;
    const bool unchanged = parse_integer(rest[2]) == static_cast<std::int64_t>(record->version);
    if (!unchanged && !defect(Defect::kEvictionIgnoresRewrite)) continue;
    there.keys.erase(key);
    there.tell(EventClass::kEvicted, "evicted", key.key);
    ++evicted;
  }
  context.statistics.evicted += static_cast<std::uint64_t>(evicted);
  return Reply::integer(evicted);
}

constexpr CommandSpec kEvictRows[] = {
    command_row(CommandGroup::kGeneric, "synchrodb.evict", -4, kWrite, {}, &evict, kEvictionLevel,
                "database key version [database key version ...]",
                "Removes the keys that still have these versions.", "",
                "O(N) in the number of keys"),
};

}  // namespace

CommandRows evict_rows() {
  return kEvictRows;
}

}  // namespace synchrodb::commands
