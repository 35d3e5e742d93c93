#include "engine/server/commands/cluster/slot_keys.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/hash_slot.h"
#include "engine/commands/keys/scan_cursor.h"
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/cluster/masters.h"

namespace synchrodb {
namespace {

// Both ends are included.
using SlotSpan = std::pair<std::int64_t, std::int64_t>;

// The parts of a span that are not another shard's: redis-cli takes every master that lists keys of
// a slot for its owner.
std::vector<SlotSpan> own_parts_of(ServerCall& call, std::int64_t first, std::int64_t last) {
  const ClusterFacts cluster = call.context.cluster();
  if (!cluster.redirects || call.client.forwarded || cluster.ranges.empty()) return {{first, last}};
  const NodeId own = master_of(cluster, cluster.self);
  std::vector<SlotSpan> parts;
  for (const MasterRange& range : cluster.ranges) {
    const SlotSpan part{std::max<std::int64_t>(first, range.slots.first),
                        std::min<std::int64_t>(last, range.slots.last)};
    if (part.first <= part.second && (!range.master || range.master == own)) parts.push_back(part);
  }
  return parts;
}

// SCAN goes by slots, so it can start at one. Calls `visit` with each key, as long as it returns
// true. An error if the read fails.
template <class Visit>
std::optional<Reply> scan_span(ServerCall& call, SlotSpan span, Visit&& visit) {
  // A cursor is a slot above 49 bits of hash (engine/keyspace/keyspace.h); zero is the start.
  std::string cursor = std::to_string(span.first << 49);
  do {
    Reply page =
        call.context.read({"SCAN", cursor, "COUNT", "1000"}, call.client.session.database());
    if (page.is_error()) return page;
    const std::vector<Reply> parts = std::move(page).elements();
    cursor = parts.at(0).text();
    for (const Reply& key : parts.at(1).elements()) {
      const std::int64_t at = hash_slot(key.text());
      if (at > span.second || (at >= span.first && !visit(key.text()))) return std::nullopt;
    }
  } while (cursor != "0" && slot_of_cursor(cursor) <= span.second);
  return std::nullopt;
}

template <class Visit>
std::optional<Reply> scan_slot(ServerCall& call, std::int64_t slot, Visit&& visit) {
  if (own_parts_of(call, slot, slot).empty()) return std::nullopt;
  return scan_span(call, {slot, slot}, visit);
}

struct SlotStatsQuery {
  SlotSpan slots{0, kHashSlots - 1};
  bool by_count = false;
  bool descending = true;
  std::int64_t limit = kHashSlots;
};

std::optional<Reply> parse_slots_range(const ServerCall& call, SlotStatsQuery& query) {
  const Number first = parse_number(call[3]);
  const Number last = parse_number(call[4]);
  for (const Number& slot : {first, last}) {
    if (slot.error || slot.value < 0 || slot.value >= kHashSlots)
      return Reply::error("ERR Invalid or out of range slot");
  }
  query.slots = {first.value, last.value};
  if (first.value <= last.value) return std::nullopt;
  return Reply::error("ERR Start slot number " + call[3] + " is greater than end slot number " +
                      call[4]);
}

// Redis, too, has no other metric unless it is configured to collect them.
std::optional<Reply> parse_slots_order(const ServerCall& call, SlotStatsQuery& query) {
  if (!is(call[3], "KEY-COUNT")) return Reply::error("ERR Unrecognized sort metric for ORDERBY.");
  query.by_count = true;
  int limits = 0;
  int orders = 0;
  for (std::size_t i = 4; i < call.size(); ++i) {
    if (is(call[i], "LIMIT") && i + 1 < call.size()) {
      const Number limit = parse_number(call[++i]);
      if (limit.error || limit.value < 1 || limit.value > kHashSlots) {
        return Reply::error(
            "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).");
      }
      query.limit = limit.value;
      ++limits;
    } else if (is(call[i], "ASC") || is(call[i], "DESC")) {
      query.descending = is(call[i], "DESC");
      ++orders;
    } else {
      return errors::syntax();
    }
  }
  if (limits <= 1 && orders <= 1) return std::nullopt;
  return Reply::error("ERR Multiple filters of the same type are disallowed.");
}

std::optional<Reply> parse_slot_stats(const ServerCall& call, SlotStatsQuery& query) {
  if (is(call[2], "SLOTSRANGE") && call.size() == 5) return parse_slots_range(call, query);
  if (is(call[2], "ORDERBY")) return parse_slots_order(call, query);
  return Reply::error(
      "ERR unknown subcommand or wrong number of arguments for 'slot-stats'. Try CLUSTER HELP.");
}

}  // namespace

Reply cluster_countkeysinslot(ServerCall& call) {
  const Number slot = parse_number(call[2]);
  if (slot.error) return *slot.error;
  if (slot.value < 0 || slot.value >= kHashSlots) return Reply::error("ERR Invalid slot");
  std::int64_t count = 0;
  const auto error = scan_slot(call, slot.value, [&](const std::string&) {
    ++count;
    return true;
  });
  return error ? *error : Reply::integer(count);
}

Reply cluster_getkeysinslot(ServerCall& call) {
  const Number slot = parse_number(call[2]);
  if (slot.error) return *slot.error;
  const Number most = parse_number(call[3]);
  if (most.error) return *most.error;
  if (slot.value < 0 || slot.value >= kHashSlots || most.value < 0) {
    return Reply::error("ERR Invalid slot or number of keys");
  }
  std::vector<Reply> keys;
  if (slot.value == call.client.migrating_slot) return Reply::array({});
  const auto error = scan_slot(call, slot.value, [&](const std::string& key) {
    if (static_cast<std::int64_t>(keys.size()) == most.value) return false;
    keys.push_back(bulk(key));
    return true;
  });
  return error ? *error : Reply::array(std::move(keys));
}

Reply cluster_slot_stats(ServerCall& call) {
  SlotStatsQuery query;
  if (auto error = parse_slot_stats(call, query)) return *std::move(error);
  std::vector<std::int64_t> slots;
  std::vector<std::int64_t> keys(kHashSlots);
  const auto count_key = [&keys](const std::string& key) {
    ++keys[hash_slot(key)];
    return true;
  };
  for (const SlotSpan& span : own_parts_of(call, query.slots.first, query.slots.second)) {
    if (auto error = scan_span(call, span, count_key)) return *std::move(error);
    for (std::int64_t slot = span.first; slot <= span.second; ++slot) slots.push_back(slot);
  }
  const auto keys_of = [&keys](std::int64_t slot) { return keys[static_cast<std::size_t>(slot)]; };
  std::ranges::sort(slots, {}, [&](std::int64_t slot) {
    const std::int64_t count = query.by_count ? keys_of(slot) : 0;
    return std::pair(query.descending ? -count : count, slot);
  });
  slots.resize(std::min(slots.size(), static_cast<std::size_t>(query.limit)));
  std::vector<Reply> stats;
  stats.reserve(slots.size());
  for (const std::int64_t slot : slots) {
    stats.push_back(
        Reply::array({Reply::integer(slot),
                      Reply::map({Reply::bulk("key-count"), Reply::integer(keys_of(slot))})}));
  }
  return Reply::array(std::move(stats));
}

}  // namespace synchrodb
