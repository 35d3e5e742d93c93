// The end of the faulty phase: who stays up, and whether clients are served again.
#include <algorithm>

#include "sim/base/marks.h"
#include "sim/plan/options.h"
#include "sim/world/world.h"

namespace synchrodb::sim {

void World::start_healing() {
  healed_at_ = kernel_.now();
  ok_when_healed_ = count().ok;
  if (script_ != nullptr) calls_when_healed_ = script_->calls();
  if (rolling_restart_ != nullptr) rolling_restart_->stop();
  nemesis_->heal();
  surroundings_.work.long_command = {};
  if (option_value(plan_, "end-in-outage") != 0) lose_power();
  if (const std::int64_t percent = option_value(plan_, "rate-after-faults-percent");
      percent < 100) {
    kernel_.after(seconds(2), [this, percent] {
      for (const auto& client : clients_) client->slow_down_to(percent);
    });
  }
  // What a protocol or an application promises its script knows, and judges.
  if (options_.behaviour != nullptr || application_ != nullptr) return restart_stopped();
  const bool core_only = !nemesis_->damaged() && !plan_.beyond_budget && members_agree() &&
                         (last_struck_ || random_.bernoulli(500'000));
  if (core_only) {
    keep_only_a_core();
  } else {
    restart_stopped();
  }
  turn_off_removed();
  watch_liveness();
}

// Everywhere at once, and nothing is left of what was not synced.
void World::lose_power() {
  for (std::uint32_t i = 0; i < cluster_->size(); ++i) {
    Process& process = (*cluster_)[i];
    if (!process.running()) continue;
    if (!plan_.beyond_budget) process.disk().heal_younger_than(Nemesis::kTellable);
    process.set_crash_mode(CrashMode::kLoseAll, 512);
    process.crash(true);
    process.set_crash_mode(std::nullopt, 512);
    process.start();
  }
}

void World::end_early(std::uint32_t machine) {
  last_struck_ = machine;
  cluster_->cancel_upgrades();  // each kills a node, and the faults are over
  for (const auto& client : clients_) client->stop();
  start_healing();
  start_quiet_phase();
}

// Without pre-vote or leader stickiness, a removed server that never learns of its removal goes on
// to depose every leader (thesis 4.2.3): its operator turns it off.
void World::turn_off_removed() {
  const RaftOptions raft = raft_options(plan_);
  if (raft.pre_vote || raft.check_quorum || raft.lease == LeaseKind::kClassical) return;
  const Process* leader = cluster_->leader(kMetaGroup);
  if (leader != nullptr && admin_->idle() && cluster_->groups_agree()) {
    const Protocol& protocol = *leader->protocol(kMetaGroup);
    const SnapshotMeta committed = protocol.snapshot_meta(protocol.status().applied);
    const bool settled = committed.configuration == protocol.configuration();
    for (std::uint32_t i = 0; settled && i < cluster_->size(); ++i) {
      Process& process = (*cluster_)[i];
      if (process.protocol(kMetaGroup) == nullptr ||
          protocol.configuration().contains(process.id()))
        continue;
      SOMETIMES(true, "a removed machine was turned off");
      process.crash(false);
    }
  }
  if (!finished_) kernel_.after(seconds(1), [this] { turn_off_removed(); });
}

void World::restart_stopped() {
  const Configuration members = cluster_->configuration(kMetaGroup);
  for (std::uint32_t i = 0; i < cluster_->size(); ++i) {
    Process& process = (*cluster_)[i];
    // Another group may not have heard yet that it was removed, or is down with it.
    const bool needed = oracles_.groups() > 1 && process.life() > 0;
    if (!process.running() && (needed || members.contains(process.id()))) process.start();
  }
}

// A core of the members is only known where nobody has, or is about to get, another configuration.
bool World::members_agree() const {
  if (option_value(plan_, "copies") > 0) return false;  // each group has a majority of its own
  if (!admin_->idle() || (oracles_.groups() > 1 && admin_->changes_begun() > 0)) return false;
  const Configuration members = cluster_->configuration(kMetaGroup);
  if (members.joint()) return false;
  for (const NodeId id : members.members()) {
    const Process* process = cluster_->find(id);
    const bool changes = admin_->changes_begun() > 0;
    if (process == nullptr || process->protocol(kMetaGroup) == nullptr) {
      if (changes) return false;
      continue;
    }
    if (process->protocol(kMetaGroup)->configuration() != members) return false;
    // A change that its operator has given up may still wait there.
    if (changes && process->amid_long_command()) return false;
  }
  return true;
}

// A majority of each half of the configuration, drawn from those that have a vote; empty where they
// are too few.
std::vector<std::uint32_t> World::choose_core() {
  const Configuration members = cluster_->configuration(kMetaGroup);
  std::vector<std::uint32_t> core;
  for (const auto* half : {&members.voters, &members.outgoing}) {
    std::vector<NodeId> order = *half;
    std::erase_if(order, [this](NodeId id) {
      const Process* process = cluster_->find(id);
      const auto mends = [&](const Oracle& oracle) { return oracle.mending(process->index()); };
      return process != nullptr && std::ranges::any_of(oracles_.all(), mends);
    });
    const std::size_t majority = half->empty() ? 0 : half->size() / 2 + 1;
    if (order.size() < majority) return {};
    random_.shuffle(order);
    std::stable_partition(order.begin(), order.end(), [this](NodeId id) {
      const Process* process = cluster_->find(id);
      return last_struck_ && process != nullptr && process->index() == *last_struck_;
    });
    order.resize(majority);
    for (const NodeId id : order) {
      if (const Process* process = cluster_->find(id)) core.push_back(process->index());
    }
  }
  return core;
}

void World::keep_only_a_core() {
  const std::vector<std::uint32_t> core = choose_core();
  if (core.empty()) return restart_stopped();
  const bool from_disk = last_struck_ && random_.bernoulli(500'000);
  for (std::uint32_t i = 0; i < cluster_->size(); ++i) {
    Process& process = (*cluster_)[i];
    const bool chosen = std::find(core.begin(), core.end(), i) != core.end();
    if (chosen) {
      if (from_disk) process.crash(true);
      process.start();
    } else {
      process.crash(true);
      process.retire();
    }
  }
  SOMETIMES(true, "only a quorum was healed");
  SOMETIMES(last_struck_.has_value(), "a run ended with a quorum, right after a rare event");
}

// After so long with only nodes that are well, something must have been served.
void World::watch_liveness() {
  kernel_.after(liveness_budget(), [this] {
    if (count().ok > ok_when_healed_ || kernel_.now() < healed_at_ + liveness_budget()) return;
    // Whoever asked for nothing cannot have been served; the last phase asks for all.
    if (script_ != nullptr && script_->idle() && script_->calls() == calls_when_healed_) return;
    const std::int64_t half_way = kernel_.now().ns - liveness_budget().ns / 2;
    if (script_ == nullptr && !workload_.asked_in_vain_since(half_way)) return;
    judge_outage({"liveness", "nothing was served within " +
                                  std::to_string(liveness_budget().ns / 1'000'000) +
                                  " ms of the end of all faults"});
  });
}

// Nobody can be served: is that a defect?
void World::judge_outage(Violation outage) {
  unknown_ = legitimate_outage();
  if (!unknown_) return violate(std::move(outage));
  finish();
}

// A member whose disk cannot be used again cannot be waited for. Neither can one that still mends
// its log where a majority does: the group stops rather than forget (consensus/raft/recovery.cc).
// Only a fault of its disk excuses either.
bool World::lost_for_good(NodeId member) const {
  const Process* process = cluster_->find(member);
  if (process == nullptr) return true;
  if (!oracles_.first().disk_struck(process->index())) return false;
  if (process->ended_itself()) return true;
  return process->recovering();
}

std::optional<std::string> World::legitimate_outage() const {
  for (GroupId group = kMetaGroup; group.value <= cluster_->groups(); group = group.next()) {
    if (std::optional<std::string> why = legitimate_outage(group)) return why;
  }
  return std::nullopt;
}

std::optional<std::string> World::legitimate_outage(GroupId group) const {
  const auto lost = [this](NodeId id) { return lost_for_good(id); };
  const auto most_lost = [&](const std::vector<NodeId>& voters) {
    const auto gone = static_cast<std::size_t>(std::count_if(voters.begin(), voters.end(), lost));
    return gone * 2 >= voters.size() && !voters.empty();
  };
  const Configuration members = cluster_->configuration(group);
  if (most_lost(members.voters) || most_lost(members.outgoing)) {
    return "a majority of the members lost its disks for good";
  }
  // Whoever campaigns goes by the configuration at the end of its own log, committed or not.
  bool missed = false;
  for (std::uint32_t i = 0; i < cluster_->size(); ++i) {
    const Protocol* protocol = (*cluster_)[i].protocol(group);
    if (protocol == nullptr) continue;
    const std::vector<NodeId> wanted = protocol->configuration().members();
    missed = missed || std::any_of(wanted.begin(), wanted.end(), lost);
  }
  if (missed && !oracles_.of(group).anyone_could_win()) {
    return "no member can win an election without one that lost its disk for good";
  }
  return std::nullopt;
}

}  // namespace synchrodb::sim
