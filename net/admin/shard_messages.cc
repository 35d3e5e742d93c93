#include "net/admin/shard_messages.h"

#include "net/loop/refusal.h"

namespace synchrodb::net {
namespace {

// Ranges may overlap, but each is walked slot by slot within one turn of the loop.
constexpr std::size_t kMaxNamedSlots = std::size_t{4} * kHashSlots;

void fill_range(SlotRange slots, wire::SlotRange::Builder out) {
  out.setFirst(slots.first);
  out.setLast(slots.last);
}

void fill_shard(const ServerParts& parts, GroupId group, wire::Shard::Builder out) {
  out.setGroup(group.value);
  out.setLeader(parts.leader(group).value);
  const std::vector<SlotRange> ranges = parts.node.routes().map.ranges_of(group);
  auto slots = out.initSlots(static_cast<unsigned>(ranges.size()));
  std::uint64_t keys = 0;
  for (unsigned i = 0; i < slots.size(); ++i) {
    fill_range(ranges[i], slots[i]);
    keys += keys_in(parts, group, ranges[i]);
  }
  out.setKeys(keys);
  const Replica* replica = parts.node.replica(group);
  if (replica == nullptr) return;
  out.setMemoryBytes(replica->state_machine().memory_bytes());
  const std::vector<NodeId>& nodes = replica->protocol().configuration().voters;
  auto voters = out.initVoters(static_cast<unsigned>(nodes.size()));
  for (unsigned i = 0; i < voters.size(); ++i) voters.set(i, nodes[i].value);
}

}  // namespace

ShardWish read_shard_wish(wire::Administration::PlanShardsParams::Reader params) {
  ShardWish wish{params.getGroups(), params.getRebalance(), {}};
  require(wish.groups <= kMaxGroups, "a cluster has at most 1024 groups: nothing was changed");
  require(params.getMoves().size() <= kHashSlots, "there are more moves than slots");
  require(!wish.rebalance || params.getMoves().size() == 0,
          "slots are either moved or rebalanced: nothing was changed");
  std::size_t named = 0;
  for (const auto move : params.getMoves()) {
    const SlotRange slots{move.getSlots().getFirst(), move.getSlots().getLast()};
    require(slots.first <= slots.last && slots.last < kHashSlots,
            "slots are 0 to 16383, the lower one first: nothing was changed");
    named += slots.size();
    require(named <= kMaxNamedSlots, "the same slots are named too often: nothing was changed");
    wish.moves.push_back({slots, GroupId{move.getTarget()}});
  }
  return wish;
}

void fill_shards(const ServerParts& parts, const Replica& meta, wire::Shards::Builder out) {
  const ShardState& shards = meta.state_machine().shards();
  out.setSlotsToMove(slots_to_move(shards));
  auto groups = out.initGroups(static_cast<unsigned>(shards.directory.groups()));
  for (unsigned i = 0; i < groups.size(); ++i) fill_shard(parts, GroupId{i + 1U}, groups[i]);
}

void fill_moves(const std::vector<PlannedMove>& moves,
                wire::Administration::PlanShardsResults::Builder out) {
  auto told = out.initMoves(static_cast<unsigned>(moves.size()));
  for (unsigned i = 0; i < told.size(); ++i) {
    fill_range(moves[i].move.slots, told[i].initSlots());
    told[i].setSource(moves[i].move.source.value);
    told[i].setTarget(moves[i].move.target.value);
    told[i].setKeys(moves[i].keys);
  }
}

}  // namespace synchrodb::net
