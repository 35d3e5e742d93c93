#include "cmd/cli/transfer/sources/slot_map.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cmd/cli/transfer/failure.h"
#include "engine/base/hash_slot.h"
#include "engine/base/numbers.h"

namespace synchrodb::cli::transfer {
namespace {

constexpr std::uint16_t kNoOwner = 0xffff;

// A line of CLUSTER NODES: id ip:port@bus[,hostname] flags master ping pong epoch link slots...
struct NodeLine {
  std::string id;
  std::string address;
  bool myself = false;
  std::vector<std::string> slots;  // "5", "0-99", or "[5->-id]" for one that is migrating
};

std::vector<NodeLine> read_nodes(Link& link) {
  constexpr std::size_t kFirstSlot = 8;
  link.send({"CLUSTER", "NODES"});
  const Reply reply = link.receive();
  if (reply.has_error_code("NOPERM")) {
    throw Failure(link.peer() +
                  " belongs to a Redis Cluster, and refuses CLUSTER NODES; allow that command, or "
                  "import each of its masters with --shard");
  }
  if (reply.kind() != Reply::Kind::kBulk) link.refused(reply);
  std::vector<NodeLine> nodes;
  for (const std::string_view line : split_at(reply.text(), '\n')) {
    const std::vector<std::string_view> words = split_at(line.substr(0, line.find('\r')), ' ');
    if (words.size() < kFirstSlot) link.refused(reply);
    nodes.push_back({std::string(words[0]),
                     std::string(words[1]),
                     words[2].contains("myself"),
                     {words.begin() + kFirstSlot, words.end()}});
  }
  return nodes;
}

net::Destination address_of(const NodeLine& node, const net::Destination& seed, bool tls) {
  if (node.myself) return seed;
  const std::string_view text = node.address;
  const std::string_view direct = text.substr(0, text.find_first_of("@,"));
  const std::size_t colon = direct.rfind(':');
  const std::int64_t port =
      colon == std::string_view::npos ? 0 : parse_integer(direct.substr(colon + 1)).value_or(0);
  if (port <= 0 || port > 0xffff || colon == 0) {
    throw Discontinuity("the master " + node.id + " of the Redis Cluster has no address");
  }
  std::string_view host = direct.substr(0, colon);
  if (const std::size_t comma = text.find(','); tls && comma != std::string_view::npos) {
    const std::string_view rest = text.substr(comma + 1);
    if (const std::string_view name = rest.substr(0, rest.find(',')); !name.empty()) host = name;
  }
  return {std::string(host), static_cast<std::uint16_t>(port)};
}

void claim_slots(SlotOwners& map, std::uint16_t master, const std::string& range) {
  const std::string address = map.masters[master].address.text();
  if (range.starts_with('[')) {
    throw Discontinuity("the slot " + range.substr(1, range.find('-') - 1) + " of " + address +
                        " is migrating");
  }
  const std::optional<std::int64_t> first = parse_integer(range.substr(0, range.find('-')));
  const std::optional<std::int64_t> last = parse_integer(range.substr(range.find('-') + 1));
  if (!first || !last || *first < 0 || *last >= std::int64_t{kHashSlots}) {
    throw Failure(address + " reports the malformed slots " + range);
  }
  for (std::int64_t slot = *first; slot <= *last; ++slot) {
    const std::uint16_t other = std::exchange(map.owners[static_cast<std::size_t>(slot)], master);
    if (other == kNoOwner) continue;
    throw Discontinuity("both " + address + " and " + map.masters[other].address.text() +
                        " claim the slot " + std::to_string(slot));
  }
}

void require_all_slots(const SlotOwners& map) {
  const auto gap = std::ranges::find(map.owners, kNoOwner);
  if (gap == map.owners.end()) return;
  const auto end =
      std::find_if(gap, map.owners.end(), [](std::uint16_t owner) { return owner != kNoOwner; });
  const auto missing = static_cast<std::uint64_t>(std::ranges::count(map.owners, kNoOwner));
  throw Discontinuity("the Redis Cluster has no master for " + counted(missing, "slot") +
                      ", such as " + std::to_string(gap - map.owners.begin()) + " to " +
                      std::to_string(end - map.owners.begin() - 1));
}

}  // namespace

SlotOwners read_slot_owners(Progress& progress, net::Dialer& dialer, const Endpoint& seed,
                            bool tls) {
  SlotOwners map{{}, std::vector<std::uint16_t>(kHashSlots, kNoOwner)};
  Link to_seed(progress, dialer, seed);
  std::vector<NodeLine> nodes = read_nodes(to_seed);
  std::erase_if(nodes, [](const NodeLine& node) { return node.slots.empty(); });
  std::ranges::sort(nodes, {}, &NodeLine::id);
  for (const NodeLine& node : nodes) {
    const auto master = static_cast<std::uint16_t>(map.masters.size());
    map.masters.push_back({node.id, address_of(node, seed.address, tls)});
    // What a node says of the others is gossip, and may be out of date.
    Link link(progress, dialer, {map.masters.back().address, seed.user, seed.password});
    for (const NodeLine& own : read_nodes(link)) {
      if (!own.myself) continue;
      if (own.id != node.id) throw Discontinuity(link.peer() + " is not the master " + node.id);
      for (const std::string& range : own.slots) claim_slots(map, master, range);
    }
  }
  require_all_slots(map);
  return map;
}

}  // namespace synchrodb::cli::transfer
