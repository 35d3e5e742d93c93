// The nemesis' network family: links that delay, lose, repeat, hold back and damage, and
// partitions.
#include <algorithm>
#include <utility>

#include "sim/core/support/marks.h"
#include "sim/machine/nemesis/nemesis.h"

namespace synchrodb::sim {
namespace {

// A link keeps its share of the range, whichever fault asks.
Duration bias_of(const FaultAction& action, const Streams& streams, NodeId from, NodeId to) {
  const std::int64_t most = parameter_of(action, "max-us");
  const std::int64_t least = std::min(parameter_of(action, "min-us"), most);
  return microseconds(
      streams.stream("link-bias", from.value, to.value).uniform_between(least, most));
}

LinkSet cut_off(const std::vector<NodeId>& victims, const std::vector<NodeId>& peers,
                bool one_way) {
  LinkSet links = cut_between(victims, peers);
  std::erase_if(links, [&](const auto& link) {
    const bool outbound =
        std::ranges::count(victims, link.first) > 0 && std::ranges::count(peers, link.second) > 0;
    return link.first == link.second || (one_way && !outbound);
  });
  return links;
}

std::vector<NodeId> without(std::vector<NodeId> nodes, const std::vector<NodeId>& unwanted) {
  std::erase_if(nodes, [&](NodeId node) { return std::ranges::count(unwanted, node) > 0; });
  return nodes;
}

}  // namespace

void Nemesis::begin_network(Active& active) {
  if (!active.action->message.empty()) return aim_at_messages(active);
  const std::vector<NodeId> ids = sides_of(active);
  std::vector<NodeId> victims = ids_of(active.victims);
  const bool aimed = !active.action->nodes.empty() || !active.guests.empty() ||
                     victims.size() < machines_.founders();
  victims.append_range(ids_of_guests(active.guests));
  if (ids.size() < 2 && plan_.nodes == 0) return;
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
    case FaultKind::kPartitionHalves:
    case FaultKind::kPartitionMajorityMinority:
      if (aimed) return cut(active, cut_between(victims, without(ids, victims)));
      return cut(active, active.kind == FaultKind::kPartitionHalves
                             ? partition_halves(ids, random_)
                             : partition_minority(ids, random_));
    case FaultKind::kPartitionIsolateOne: {
      if (active.action->nodes.empty() && active.action->target.empty() && !victims.empty())
        victims.resize(1);
      const std::int64_t peer = parameter(active, "peer");
      const auto peers =
          peer < 0 ? ids : std::vector{machines_[static_cast<std::uint32_t>(peer)].id()};
      return cut(active, cut_off(victims, peers, parameter(active, "one-way") != 0));
    }
    case FaultKind::kPartitionIsolateLeader: {
      const Machine* leader = leader_of(faulted_group());
      if (leader == nullptr) return world_.counters.offer(active.kind);
      return cut(active, isolate(machines_.ids(), leader->id()));
    }
    case FaultKind::kPartitionBridge:
      if (victims.empty() || (!aimed && victims.size() > 1))
        return cut(active, partition_bridge(ids, random_));
      return cut(active, partition_bridge(without(ids, {victims.begin() + 1, victims.end()}),
                                          random_, victims.front()));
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
  for (const std::uint32_t victim : victims) ids.push_back(machines_[victim].id());
  return ids;
}

void Nemesis::cut(Active& active, const LinkSet& links) {
  active.partitions.push_back(world_.network.partition(links, active.kind));
}

// A partition that follows the leader moves on to the new one.
void Nemesis::on_leader(Machine& leader, GroupId group) {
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
      cut(*active, isolate(machines_.ids(), id));
      SOMETIMES(true, "a new leader was cut off as well");
    });
  }
}

void Nemesis::clog(Active& active) {
  const auto ppm = static_cast<std::uint64_t>(parameter(active, "percent")) * 10'000;
  const bool aimed = parameter(active, "aimed") != 0;
  const std::vector<NodeId> ids = sides_of(active);
  for (const NodeId from : ids) {
    for (const NodeId to : ids) {
      const bool spared = aimed && !strikes(active, from) && !strikes(active, to);
      if (from == to || spared || !random_.bernoulli(ppm)) continue;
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
  return std::ranges::any_of(active.victims,
                             [&](std::uint32_t one) { return machines_[one].id() == node; }) ||
         std::ranges::any_of(active.guests,
                             [&](std::uint32_t one) { return clients_[one] == node; });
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
  const auto refresh_clients_of = [this](NodeId server, std::uint32_t victim) {
    for (std::uint32_t i = 0; i < clients_.size(); ++i) {
      if (clients_[i] == server) continue;
      refresh_link(server, victim, clients_[i], kFirstGuest + i);
      refresh_link(clients_[i], kFirstGuest + i, server, victim);
    }
  };
  for (std::uint32_t i = 0; i < machines_.size(); ++i) {
    refresh_clients_of(machines_[i].id(), i);
    for (std::uint32_t j = 0; j < machines_.size(); ++j) {
      if (i != j) refresh_link(machines_[i].id(), i, machines_[j].id(), j);
    }
  }
  for (const std::uint32_t guest : serving_guests_) {
    refresh_clients_of(clients_[guest], kFirstGuest + guest);
  }
  for (const FaultAction& action : plan_.faults) {
    if (!is_nature(action) || action.fault != "link-bias") continue;
    const NodeId to = machines_[static_cast<std::uint32_t>(parameter_of(action, "peer"))].id();
    for (const NodeId from : without(ids_of(action.nodes), {to})) {
      LinkOptions options = world_.network.link(from, to);
      options.bias = options.bias + bias_of(action, world_.streams, from, to);
      world_.network.set_link(from, to, options);
    }
  }
}

void Nemesis::refresh_link(NodeId from, std::uint32_t sender, NodeId to, std::uint32_t receiver) {
  LinkOptions options = link_options(from, to, sender, false);
  // A fault that strikes the receiver only shows there.
  if (options == links_) options = link_options(from, to, receiver, true);
  world_.network.set_link(from, to, options);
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
  if (const Active* delay = latest(FaultKind::kDelay, victim)) {
    options.delay_min = us(*delay, "min-us");
    options.delay_mean = us(*delay, "mean-us");
  }
  if (const Active* bimodal = latest(FaultKind::kBimodalDelay, victim)) {
    options.bimodal_ppm = ppm_of(*bimodal);
    options.bimodal_mean = us(*bimodal, "slow-us");
  }
  const Active* bias = latest(FaultKind::kLinkBias, victim, [&](const Active& fault) {
    if (const std::int64_t peer = parameter(fault, "peer"); peer >= 0)
      return !towards_victim && to == machines_[static_cast<std::uint32_t>(peer)].id();
    return parameter(fault, "among") == 0 || (strikes(fault, from) && strikes(fault, to));
  });
  if (bias != nullptr) options.bias = bias_of(*bias->action, world_.streams, from, to);
  if (const Active* loss = latest(FaultKind::kLoss, victim)) options.loss_ppm = ppm_of(*loss);
  if (const Active* duplication = latest(FaultKind::kDuplication, victim)) {
    options.duplicate_ppm = ppm_of(*duplication);
    options.duplicate_mean = us(*duplication, "late-us");
  }
  if (const Active* reordering = latest(FaultKind::kReordering, victim)) {
    options.reorder_ppm = ppm_of(*reordering);
    options.reorder_mean = us(*reordering, "late-us");
  }
  if (const Active* flips = latest(FaultKind::kBitFlip, victim)) options.flip_ppm = ppm_of(*flips);
  if (const Active* narrow = latest(FaultKind::kBandwidth, victim)) {
    options.bytes_per_second = static_cast<std::uint64_t>(parameter(*narrow, "bytes-per-second"));
    options.max_in_flight = static_cast<std::uint32_t>(
        std::max<std::int64_t>(parameter(*narrow, "buffer-bytes") / 512, 2));
  }
  const Active* one_way = latest(FaultKind::kOneWayLoss, victim, [&](const Active& fault) {
    return (parameter(fault, "inbound") != 0) == towards_victim;
  });
  if (one_way != nullptr) options.one_way_loss_ppm = ppm_of(*one_way);
  return options;
}

}  // namespace synchrodb::sim
