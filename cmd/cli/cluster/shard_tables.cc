#include "cmd/cli/cluster/shard_tables.h"

#include <algorithm>
#include <string>
#include <vector>

namespace synchrodb::cli {
namespace {

using net::administration::PlacedNode;
using net::administration::PlacementChange;
using net::administration::Relocation;
using net::administration::Shard;
using net::administration::Shards;
using net::administration::SlotMove;
using net::administration::Slots;

std::string range_text(Slots slots) {
  const std::string first = std::to_string(slots.first);
  return slots.first == slots.last ? first : first + "-" + std::to_string(slots.last);
}

std::uint32_t count_of(Slots slots) {
  return slots.last - slots.first + 1U;
}

std::string nodes_text(const std::vector<std::uint64_t>& nodes) {
  std::string text;
  for (const std::uint64_t node : nodes) text += (text.empty() ? "" : ",") + std::to_string(node);
  return text;
}

std::vector<std::string> shard_row(const Shard& shard) {
  constexpr std::size_t kShown = 4;
  std::uint32_t count = 0;
  std::string ranges;
  for (std::size_t i = 0; i < shard.slots.size(); ++i) {
    count += count_of(shard.slots[i]);
    if (i < kShown) ranges += (i > 0 ? "," : "") + range_text(shard.slots[i]);
  }
  if (shard.slots.size() > kShown)
    ranges += " and " + std::to_string(shard.slots.size() - kShown) + " more";
  return {std::to_string(shard.group),
          shard.leader != 0 ? std::to_string(shard.leader) : "none",
          nodes_text(shard.voters),
          std::to_string(count),
          std::to_string(shard.keys),
          format_bytes(shard.memory_bytes),
          ranges};
}

std::string nodes_table(const Shards& shards, Json& json) {
  std::vector<std::vector<std::string>> table = {
      {"NODE", "ZONE", "HOST", "STATE", "REPLICAS", "LEADS", "KEYS", "MEMORY"}};
  for (const PlacedNode& node : shards.nodes) {
    std::uint64_t replicas = 0;
    std::uint64_t leads = 0;
    Shard sum;
    for (const Shard& shard : shards.groups) {
      if (shard.slots.empty() || std::ranges::count(shard.voters, node.node) == 0) continue;
      ++replicas;
      leads += shard.leader == node.node ? 1 : 0;
      sum.keys += shard.keys;
      sum.memory_bytes += shard.memory_bytes;
    }
    json.push_back({{"node", node.node},
                    {"zone", node.zone},
                    {"host", node.host},
                    {"state", node.state},
                    {"replicas", replicas},
                    {"leads", leads},
                    {"keys", sum.keys},
                    {"memory_bytes", sum.memory_bytes}});
    table.push_back({std::to_string(node.node), node.zone.empty() ? "-" : node.zone, node.host,
                     node.state, std::to_string(replicas), std::to_string(leads),
                     std::to_string(sum.keys), format_bytes(sum.memory_bytes)});
  }
  return format_table(table);
}

std::string moves_table(const std::vector<SlotMove>& moves, Json& json) {
  std::vector<std::vector<std::string>> table = {{"SLOTS", "FROM", "TO", "KEYS"}};
  for (const SlotMove& move : moves) {
    json.push_back({{"slots", {move.slots.first, move.slots.last}},
                    {"source", move.source},
                    {"target", move.target},
                    {"keys", move.keys}});
    table.push_back({range_text(move.slots), std::to_string(move.source),
                     std::to_string(move.target), std::to_string(move.keys)});
  }
  return format_table(table);
}

std::string relocations_table(const std::vector<Relocation>& relocations, Json& json) {
  std::vector<std::vector<std::string>> table = {{"GROUP", "FROM NODES", "TO NODES", "MEMORY"}};
  for (const Relocation& one : relocations) {
    json.push_back(
        {{"group", one.group}, {"from", one.from}, {"to", one.to}, {"memory_bytes", one.bytes}});
    table.push_back({std::to_string(one.group), one.from.empty() ? "new" : nodes_text(one.from),
                     nodes_text(one.to), format_bytes(one.bytes)});
  }
  return format_table(table);
}

}  // namespace

int print_shards(const Operator& op, const Shards& shards) {
  Json json = {{"groups", Json::array()},
               {"slots_to_move", shards.slots_to_move},
               {"copies", shards.copies},
               {"replicas_to_move", shards.replicas_to_move},
               {"obstacle", shards.obstacle},
               {"nodes", Json::array()},
               {"may_be_stale", may_be_stale(shards)}};
  std::vector<std::vector<std::string>> table = {
      {"GROUP", "LEADER", "VOTERS", "SLOTS", "KEYS", "MEMORY", "RANGES"}};
  for (const Shard& shard : shards.groups) {
    Json ranges = Json::array();
    for (const Slots slots : shard.slots) ranges.push_back({slots.first, slots.last});
    json["groups"].push_back({{"group", shard.group},
                              {"leader", shard.leader},
                              {"voters", shard.voters},
                              {"slots", ranges},
                              {"keys", shard.keys},
                              {"memory_bytes", shard.memory_bytes}});
    table.push_back(shard_row(shard));
  }
  std::string text = format_table(table);
  if (!shards.nodes.empty()) text += "\n" + nodes_table(shards, json["nodes"]);
  text.pop_back();
  if (shards.replicas_to_move > 0)
    text += "\n" + std::to_string(shards.replicas_to_move) + " replicas are still to move";
  if (!shards.obstacle.empty()) text += "\n" + shards.obstacle;
  if (shards.slots_to_move > 0)
    text += "\n" + std::to_string(shards.slots_to_move) + " slots are still to move";
  if (may_be_stale(shards)) {
    text +=
        "\nthis may be out of date: the node knows no leader of group 1. It may be cut off, or "
        "not a member: see `cluster status`, or ask another node";
  }
  return op.done(text, json);
}

int print_change(const Operator& op, const PlacementChange& change, bool dry_run) {
  Json json = {{"moves", Json::array()}};
  std::string text;
  if (!change.relocations.empty())
    text = relocations_table(change.relocations, json["relocations"]);
  if (!change.moves.empty())
    text += (text.empty() ? "" : "\n") + moves_table(change.moves, json["moves"]);
  if (text.empty()) return op.done("no slot has to move", json);
  text += dry_run ? "a dry run: nothing was changed" : "they are moving: see `cluster groups`";
  return op.done(text, json);
}

}  // namespace synchrodb::cli
