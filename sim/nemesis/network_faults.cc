// The nemesis' network family: links that delay, lose, repeat, hold back and damage, and
// partitions.
#include <algorithm>
#include <array>
#include <utility>

#include "sim/base/marks.h"
#include "sim/nemesis/nemesis.h"

namespace synchrodb::sim {
namespace {

// What message-type-loss calls by number; as name_of(Message) says it. Only the first are drawn.
constexpr std::array<const char*, 10> kTypes{
    "vote-request",   "vote-reply",  "heartbeat",      "append-reply",     "snapshot-chunk",
    "snapshot-reply", "timeout-now", "append-request", "pre-vote-request", "pre-vote-reply"};
constexpr std::uint64_t kDrawnTypes = 7;

}  // namespace

void Nemesis::begin_network(Active& active) {
  if (!active.action->message.empty()) return aim_at_messages(active);
  const std::vector<NodeId> ids = node_ids();
  switch (active.kind) {
    case FaultKind::kDelay:
    case FaultKind::kBimodalDelay:
    case FaultKind::kLinkBias:
    case FaultKind::kLoss:
    case FaultKind::kDuplication:
    case FaultKind::kReordering:
    case FaultKind::kBitFlip:
    case FaultKind::kBandwidth:
    case FaultKind::kOneWayLoss:
      return refresh_links_soon();
    case FaultKind::kClog:
      return clog(active);
    case FaultKind::kMessageTypeLoss: {
      const std::int64_t asked = parameter(active, "type");
      const std::size_t type = asked < 0 || asked >= static_cast<std::int64_t>(kTypes.size())
                                   ? random_.uniform(kDrawnTypes)
                                   : static_cast<std::size_t>(asked);
      const bool inbound = parameter(active, "inbound") != 0;
      active.rules.push_back(world_.network.lose_type(
          kTypes[type], static_cast<std::uint64_t>(parameter(active, "ppm")),
          inbound ? ids_of(active.victims) : std::vector<NodeId>{}));
      return;
    }
    case FaultKind::kPartitionHalves:
      return cut(active, partition_halves(ids, random_));
    case FaultKind::kPartitionMajorityMinority:
      return cut(active, partition_minority(ids, random_));
    case FaultKind::kPartitionIsolateOne:
    case FaultKind::kPartitionIsolateLeader: {
      const Process* leader = cluster_.leader(faulted_group());
      const bool wants_leader = active.kind == FaultKind::kPartitionIsolateLeader;
      if (wants_leader && leader == nullptr) return world_.counters.offer(active.kind);
      const NodeId one = wants_leader ? leader->id() : cluster_[active.victims.front()].id();
      return cut(active, isolate(ids, one));
    }
    case FaultKind::kPartitionBridge:
      return cut(active, partition_bridge(ids, random_, chosen_victim(active)));
    case FaultKind::kPartitionRing:
      return cut(active, partition_ring(ids, random_));
    case FaultKind::kPartitionRandom:
      return cut(active, partition_random(
                             ids, static_cast<std::uint64_t>(parameter(active, "percent")) * 10'000,
                             random_));
    default:
      return;
  }
}

std::vector<NodeId> Nemesis::ids_of(const std::vector<std::uint32_t>& victims) const {
  std::vector<NodeId> ids;
  for (const std::uint32_t victim : victims) ids.push_back(cluster_[victim].id());
  return ids;
}

// The one who was asked for, by number or by role; none where the fault is anybody's.
std::optional<NodeId> Nemesis::chosen_victim(const Active& active) const {
  if (active.victims.size() != 1) return std::nullopt;
  return cluster_[active.victims.front()].id();
}

void Nemesis::cut(Active& active, const LinkSet& links) {
  active.partitions.push_back(world_.network.partition(links, active.kind));
}

// A partition that follows the leader moves on to the new one; an operator who changes the
// membership for a while asks each new leader at once.
void Nemesis::on_leader(Process& leader, GroupId group) {
  for (const auto& [serial, each] : active_) {
    if (each->kind == FaultKind::kMembershipChange && group == kMetaGroup) {
      change_membership_at(leader, *each);
    }
  }
  if (group != faulted_group()) return;
  for (const auto& [serial, each] : active_) {
    if (each->kind != FaultKind::kPartitionIsolateLeader) continue;
    const std::int64_t follow = parameter(*each, "follow-ms");
    if (follow == 0) continue;
    world_.kernel.after(milliseconds(follow), [this, isolation = serial, id = leader.id()] {
      Active* active = find(isolation);
      if (active == nullptr) return;
      for (const PartitionId old : active->partitions) world_.network.heal(old);
      active->partitions.clear();
      cut(*active, isolate(node_ids(), id));
      SOMETIMES(true, "a new leader was cut off as well");
    });
  }
}

void Nemesis::clog(Active& active) {
  const auto ppm = static_cast<std::uint64_t>(parameter(active, "percent")) * 10'000;
  const std::vector<NodeId> ids = node_ids();
  for (const NodeId from : ids) {
    for (const NodeId to : ids) {
      if (from == to || !random_.bernoulli(ppm)) continue;
      world_.network.clog(from, to);
      active.clogged.emplace_back(from, to);
    }
  }
}

void Nemesis::end_network(Active& active) {
  for (const RuleId rule : active.rules) world_.network.remove_rule(rule);
  for (const PartitionId partition : active.partitions) world_.network.heal(partition);
  for (const auto& [from, to] : active.clogged) world_.network.release(from, to);
  if (active.kind <= FaultKind::kOneWayLoss) refresh_links_soon();
}

bool Nemesis::strikes(const Active& active, NodeId node) const {
  return std::any_of(active.victims.begin(), active.victims.end(),
                     [&](std::uint32_t victim) { return cluster_[victim].id() == node; });
}

void Nemesis::refresh_links_soon() {
  if (std::exchange(links_outdated_, true)) return;
  world_.kernel.after(Duration{}, [this] {
    links_outdated_ = false;
    refresh_links();
  });
}

// Links are what the latest fault of each kind makes of their nature.
void Nemesis::refresh_links() {
  for (std::uint32_t i = 0; i < cluster_.size(); ++i) {
    const NodeId node = cluster_[i].id();
    for (const NodeId client : clients_) {
      world_.network.set_link(node, client, link_options(node, client, i, false));
      world_.network.set_link(client, node, link_options(client, node, i, true));
    }
    for (std::uint32_t j = 0; j < cluster_.size(); ++j) {
      if (i == j) continue;
      const NodeId peer = cluster_[j].id();
      LinkOptions options = link_options(node, peer, i, false);
      const LinkOptions inbound = link_options(node, peer, j, true);
      // A fault that strikes the receiver only shows there.
      if (options == links_) options = inbound;
      world_.network.set_link(node, peer, options);
    }
  }
}

template <class Predicate>
const Nemesis::Active* Nemesis::latest(FaultKind kind, std::uint32_t victim,
                                       Predicate holds) const {
  const auto striking = striking_.find({kind, victim});
  if (striking == striking_.end()) return nullptr;
  const std::set<std::uint64_t>& serials = striking->second;
  const auto found = std::find_if(serials.rbegin(), serials.rend(),
                                  [&](std::uint64_t serial) { return holds(*active_.at(serial)); });
  return found == serials.rend() ? nullptr : active_.at(*found).get();
}

LinkOptions Nemesis::link_options(NodeId from, NodeId to, std::uint32_t victim,
                                  bool towards_victim) {
  LinkOptions options = links_;
  const auto us = [&](const Active& fault, std::string_view name) {
    return microseconds(parameter(fault, name));
  };
  const auto ppm = [&](const Active& fault) {
    return static_cast<std::uint64_t>(parameter(fault, "ppm"));
  };
  if (const Active* delay = latest(FaultKind::kDelay, victim)) {
    options.delay_min = us(*delay, "min-us");
    options.delay_mean = us(*delay, "mean-us");
  }
  if (const Active* bimodal = latest(FaultKind::kBimodalDelay, victim)) {
    options.bimodal_ppm = ppm(*bimodal);
    options.bimodal_mean = us(*bimodal, "slow-us");
  }
  const Active* bias = latest(FaultKind::kLinkBias, victim, [&](const Active& fault) {
    return parameter(fault, "among") == 0 || (strikes(fault, from) && strikes(fault, to));
  });
  if (bias != nullptr) {
    const std::int64_t most = parameter(*bias, "max-us");
    Stream draw = world_.streams.stream("link-bias", from.value, to.value);
    options.bias =
        microseconds(draw.uniform_between(std::min(parameter(*bias, "min-us"), most), most));
  }
  if (const Active* loss = latest(FaultKind::kLoss, victim)) options.loss_ppm = ppm(*loss);
  if (const Active* duplication = latest(FaultKind::kDuplication, victim)) {
    options.duplicate_ppm = ppm(*duplication);
    options.duplicate_mean = us(*duplication, "late-us");
  }
  if (const Active* reordering = latest(FaultKind::kReordering, victim)) {
    options.reorder_ppm = ppm(*reordering);
    options.reorder_mean = us(*reordering, "late-us");
  }
  if (const Active* flips = latest(FaultKind::kBitFlip, victim)) options.flip_ppm = ppm(*flips);
  if (const Active* narrow = latest(FaultKind::kBandwidth, victim)) {
    options.bytes_per_second = static_cast<std::uint64_t>(parameter(*narrow, "bytes-per-second"));
    options.max_in_flight = static_cast<std::uint32_t>(
        std::max<std::int64_t>(parameter(*narrow, "buffer-bytes") / 512, 2));
  }
  const Active* one_way = latest(FaultKind::kOneWayLoss, victim, [&](const Active& fault) {
    return (parameter(fault, "inbound") != 0) == towards_victim;
  });
  if (one_way != nullptr) options.one_way_loss_ppm = ppm(*one_way);
  return options;
}

}  // namespace synchrodb::sim
