#include "sim/machine/nemesis/nemesis.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "sim/core/plan/options.h"
#include "sim/core/support/marks.h"

namespace synchrodb::sim {
namespace {

// Whose work a fault disturbs while it lasts.
enum class Reach : std::uint8_t { kNobody, kVictims, kAll };

Reach reach_of(FaultKind kind) {
  switch (kind) {
    case FaultKind::kDelay:
    case FaultKind::kBimodalDelay:
    case FaultKind::kLinkBias:
    case FaultKind::kLoss:
    case FaultKind::kReordering:
    case FaultKind::kBitFlip:
    case FaultKind::kBandwidth:
    case FaultKind::kOneWayLoss:
    case FaultKind::kConnectionReset:
    case FaultKind::kConnectionStall:
    case FaultKind::kDiskLatency:
    case FaultKind::kDiskStall:
    case FaultKind::kDiskHang:
    case FaultKind::kBitRot:
    case FaultKind::kMisdirectedWrite:
    case FaultKind::kSyncFailure:
    case FaultKind::kDiskFull:
    case FaultKind::kDiskError:
    case FaultKind::kLyingSync:
    case FaultKind::kSlowNode:
    case FaultKind::kMemoryLimit:
    case FaultKind::kWipedUnderOldName:
      return Reach::kVictims;
    case FaultKind::kClog:
    case FaultKind::kMessageTypeLoss:
    case FaultKind::kClockBoundViolated:
      return Reach::kAll;
    // Partitions, what only a crash brings out, and what is seen of the processes. Wrong wall
    // clocks too: a new leader waits for two leases at most.
    default:
      return Reach::kNobody;
  }
}

// Damage waits on the disk, and wrong times in the log, until somebody reads them.
bool outlasts_itself(FaultKind kind) {
  switch (kind) {
    case FaultKind::kBitRot:
    case FaultKind::kMisdirectedWrite:
    case FaultKind::kLyingSync:
    case FaultKind::kWipedUnderOldName:
    case FaultKind::kClockBoundViolated:
      return true;
    default:
      return false;
  }
}

bool has_latency_matrix(const Plan& plan) {
  return std::ranges::any_of(plan.faults, [](const FaultAction& action) {
    return action.fault == "link-bias" && is_nature(action);
  });
}

}  // namespace

Nemesis::Nemesis(const MachineContext& world, Machines& machines, const Plan& plan,
                 std::vector<NodeId> clients)
    : world_(world),
      machines_(machines),
      plan_(plan),
      random_(world.streams.stream("nemesis")),
      clients_(std::move(clients)),
      links_(nature_of_links(plan)),
      disks_(nature_of_disks(plan)),
      disturbances_(machines.size()) {
  for (std::uint32_t i = 0; i < plan.machines.size(); ++i) {
    world.sockets.add_program(clients_.at(i));
    if (plan.machines[i].is_server()) serving_guests_.push_back(i);
  }
}

LinkOptions Nemesis::nature_of_links(const Plan& plan) {
  LinkOptions links;
  for (const FaultAction& action : plan.faults) {
    if (!is_nature(action) || action.fault != "delay") continue;
    links.delay_min = microseconds(parameter_of(action, "min-us"));
    links.delay_mean = microseconds(parameter_of(action, "mean-us"));
  }
  return links;
}

DiskOptions Nemesis::nature_of_disks(const Plan& plan) {
  DiskOptions disks;
  for (const FaultAction& action : plan.faults) {
    if (!is_nature(action) || action.fault != "disk-latency") continue;
    const std::int64_t low = parameter_of(action, "sync-min-us");
    const std::int64_t high = parameter_of(action, "sync-max-us");
    disks.sync =
        Latency{microseconds(low), microseconds(std::max<std::int64_t>(high - low, 0) / 2)};
  }
  return disks;
}

void Nemesis::start() {
  for (std::uint32_t i = 0; i < machines_.size(); ++i) {
    machines_[i].clock().set_synchronised(option_value(plan_, "synchronised-clocks") != 0);
    machines_[i].on_leader = [this](Machine& leader, GroupId group) {
      if (group != kFirstGroup && group != faulted_group()) return;
      world_.kernel.after(Duration{}, [this, &leader, group] { on_leader(leader, group); });
    };
  }
  for (const FaultAction& action : plan_.faults) {
    if (is_nature(action) || action.on == kEndOfFaults) continue;
    world_.kernel.at(world_.kernel.now() + action.at, [this, &action] {
      if (action.on.empty()) return begin(action);
      waiting_.emplace_back(&action, 0);
    });
  }
  if (has_latency_matrix(plan_)) refresh_links();
  await_moments();
  world_.kernel.at(world_.kernel.now() + plan_.faulty_time, [this] { heal(); });
}

void Nemesis::await_moments() {
  const bool any = std::any_of(
      plan_.faults.begin(), plan_.faults.end(),
      [](const FaultAction& action) { return !action.on.empty() && action.on != kEndOfFaults; });
  if (!any) return;
  for (std::uint32_t i = 0; i < machines_.size(); ++i) {
    machines_[i].on_event = [this](const Machine& machine, const char* event) {
      if (!waiting_.empty()) on_event(machine.index(), event);
    };
  }
}

// At this very moment, but not within the node's own turn.
void Nemesis::on_event(std::uint32_t machine, std::string_view event) {
  for (auto& [action, seen] : waiting_) seen += action->on == event ? 1 : 0;
  std::erase_if(waiting_, [&](const auto& waiting) {
    const auto [action, seen] = waiting;
    if (seen <= (action->parameters.contains("skip") ? action->parameters.at("skip") : 0))
      return false;
    world_.kernel.after(Duration{}, [this, action, machine] {
      begin(*action, machine);
      end_after(*action, machine);
    });
    return true;
  });
}

void Nemesis::end_after(const FaultAction& action, std::uint32_t machine) {
  const Duration earliest = milliseconds(option_value(plan_, "end-after-ms"));
  if (earliest == Duration{} || world_.kernel.now().ns < earliest.ns || last_begun_) return;
  last_begun_ = true;
  const Duration aftermath = microseconds(random_.uniform_between(0, 300'000));
  world_.kernel.after(action.lasting + aftermath, [this, machine] {
    if (healed_ || !on_last) return;
    last_struck_ = machine;
    on_last();
  });
}

void Nemesis::begin(const FaultAction& action, std::optional<std::uint32_t> there) {
  if (healed_) return;
  const std::optional<FaultKind> kind = find_fault(action.fault);
  SYNCHRODB_ASSERT(kind.has_value(), "a valid plan names known faults only");
  auto active = std::make_unique<Active>();
  active->action = &action;
  active->kind = *kind;
  if (spec_of(*kind).family != "application") {
    if (!is_aimed_at_guests(action)) active->victims = victims_of(action, there);
    active->guests = guests_of(action, *kind);
  }
  active->serial = ++next_serial_;
  Active& begun = *active;
  active_.emplace(begun.serial, std::move(active));
  for (const std::uint32_t victim : begun.victims) {
    // A fault of one message type is a rule of the network, and leaves the links alone.
    if (action.message.empty()) striking_[{begun.kind, victim}].insert(begun.serial);
  }
  for (const std::uint32_t guest : begun.guests) {
    striking_[{begun.kind, kFirstGuest + guest}].insert(begun.serial);
  }
  count_disturbance(begun, 1);
  trace(begun, "fault-begins");
  announce(begun, true);
  SOMETIMES(active_.size() > 3, "four faults were under way at once");
  begin_network(begun);
  begin_connection(begun);
  begin_clock(begun);
  begin_disk(begun);
  begin_process(begun);
  begin_own(begun);
  if (on_change) on_change();
  const bool momentary = action.lasting == Duration{};
  if (!momentary) {
    world_.kernel.after(action.lasting, [this, serial = begun.serial] { end(serial); });
  }
}

void Nemesis::strike(FaultAction action) {
  action.at = Duration{world_.kernel.now().ns};
  struck_.push_back(std::move(action));
  if (struck_.back().on != kEndOfFaults) begin(struck_.back());
}

const FaultAction* Nemesis::planned_outage(FaultKind kind) const {
  const std::string_view name = spec_of(kind).name;
  const auto planned = std::ranges::find(plan_.faults, name, &FaultAction::fault);
  if (planned != plan_.faults.end()) return &*planned;
  const auto struck = std::ranges::find(struck_, name, &FaultAction::fault);
  return struck != struck_.end() ? &*struck : nullptr;
}

void Nemesis::record_outage(FaultKind kind, std::vector<std::uint32_t> victims) {
  if (const auto guests = machines_called(plan_, "machine"); on_fault && !guests.empty())
    on_fault({++next_serial_, outage(kind), true, guests});
  if (machines_.size() > 0) world_.counters.apply(kind);
  if (victims.empty()) return;
  world_.counters.strike(kind);
  Active active;
  active.kind = kind;
  active.victims = std::move(victims);
  trace(active, "fault-begins");
}

void Nemesis::end(std::uint64_t serial) {
  const auto ended = active_.extract(serial);
  if (ended.empty()) return;
  Active& over = *ended.mapped();
  trace(over, "fault-ends");
  announce(over, false);
  for (const std::uint32_t victim : over.victims) striking_[{over.kind, victim}].erase(serial);
  for (const std::uint32_t guest : over.guests) {
    striking_[{over.kind, kFirstGuest + guest}].erase(serial);
  }
  end_network(over);
  end_connection(over);
  end_clock(over);
  end_disk(over);
  end_process(over);
  end_own(over);
  if (!outlasts_itself(over.kind)) count_disturbance(over, -1);
  if (on_change) on_change();
}

void Nemesis::announce(const Active& active, bool begins) {
  if (!on_fault) return;
  const std::string family(spec_of(active.kind).family);
  const bool is_of_guests = !active.guests.empty() && !is_among(family, {"network", "connection"});
  if (begins && (is_of_guests || is_among(family, {"application", "operator", "threads"})))
    world_.counters.offer(active.kind);
  FaultAction action = *active.action;
  action.nodes = active.victims;
  on_fault({active.serial, std::move(action), begins, active.guests});
}

void Nemesis::count_disturbance(const Active& active, int by) {
  const Reach reach = reach_of(active.kind);
  if (reach == Reach::kAll) everywhere_ += by;
  if (reach != Reach::kVictims) return;
  for (const std::uint32_t victim : active.victims) disturbances_[victim] += by;
}

void Nemesis::heal() {
  if (std::exchange(healed_, true)) return;
  while (!active_.empty()) end(active_.rbegin()->first);
  world_.network.heal();
  if (has_latency_matrix(plan_)) refresh_links();
  for (Machine& machine : machines_) heal_machine(machine);
  world_.trace.record(TraceLine{world_.kernel.now().ns, -1, "faulty-phase-ends", "", 0, 0, 0, 0});
}

void Nemesis::heal_machine(Machine& machine) {
  machine.clock().heal();
  machine.disk().options() = disks_;
  machine.disk().stall_until(world_.kernel.now());
  machine.set_crash_mode(std::nullopt, 512);
  machine.resume();
}

const Machine* Nemesis::leader_of(GroupId group) {
  const auto leads = [group](const Machine& machine) { return machine.software().leads(group); };
  const auto leader = std::ranges::find_if(machines_, leads);
  return leader == machines_.end() ? nullptr : &*leader;
}

Nemesis::Active* Nemesis::find(std::uint64_t serial) {
  const auto position = active_.find(serial);
  return position == active_.end() ? nullptr : position->second.get();
}

const Nemesis::Active* Nemesis::latest(FaultKind kind, std::uint32_t victim) const {
  const auto striking = striking_.find({kind, victim});
  if (striking == striking_.end() || striking->second.empty()) return nullptr;
  return active_.at(*striking->second.rbegin()).get();
}

std::int64_t Nemesis::parameter(const Active& active, std::string_view name) const {
  return parameter_of(*active.action, name);
}

std::uint64_t Nemesis::ppm_of(const Active& active) const {
  return static_cast<std::uint64_t>(parameter(active, "ppm"));
}

std::vector<std::uint32_t> Nemesis::random_group(std::size_t size) {
  std::vector<std::uint32_t> all;
  for (std::uint32_t i = 0; i < machines_.founders(); ++i) all.push_back(i);
  random_.shuffle(all);
  all.resize(std::min(size, all.size()));
  std::sort(all.begin(), all.end());
  return all;
}

std::vector<std::uint32_t> Nemesis::victims_of(const FaultAction& action,
                                               std::optional<std::uint32_t> there) {
  if (!action.nodes.empty()) return action.nodes;
  if (action.target == "there" && there) return {*there};
  if (is_among(action.target, plan_.protocol.roles)) return one_in_role(action.target);
  const std::uint32_t nodes = machines_.founders();
  const auto groups = static_cast<std::uint64_t>(groups_in(plan_));
  const Machine* leader = leader_of(GroupId{groups > 1 ? 1 + random_.uniform(groups) : 1});
  if (action.target == "leader" && leader != nullptr) return {leader->index()};
  const bool of_followers = action.target == "follower" || action.target == "followers";
  if (of_followers && leader != nullptr && nodes > 1) {
    std::vector<std::uint32_t> others = random_group(nodes);
    std::erase(others, leader->index());
    if (action.target == "followers") return others;
    return {others[random_.uniform(others.size())]};
  }
  if (action.target == "minority") return random_group((nodes - 1) / 2);
  if (action.target == "majority") return random_group(nodes / 2 + 1);
  if (action.target.empty() || action.target == "all") return random_group(nodes);
  return random_group(1);
}

void Nemesis::trace(const Active& active, const char* what) {
  const std::int32_t node =
      active.victims.size() == 1 ? static_cast<std::int32_t>(active.victims.front()) : -1;
  world_.trace.record(
      TraceLine{world_.kernel.now().ns, node, what, spec_of(active.kind).name.data(), 0, 0, 0, 0});
}

}  // namespace synchrodb::sim
