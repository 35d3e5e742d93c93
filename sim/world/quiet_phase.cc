// The end of a run: nobody writes any more, and all must come to the same state.
#include <algorithm>
#include <utility>

#include "sim/cluster/cluster_maps.h"
#include "sim/drills/drills.h"
#include "sim/liveness/placement_at_rest.h"
#include "sim/plan/options.h"
#include "sim/world/world.h"

namespace synchrodb::sim {
namespace {

constexpr Duration kConvergenceLook = milliseconds(100);

// Until then so many late messages of a dead leader may arrive that no follower campaigns. Their
// delays are exponential, and outlast the faults.
TrueTime end_of_echoes(const Plan& plan) {
  constexpr std::int64_t kMeans = 3;
  constexpr Duration kLongest = seconds(15);  // the whole run has a limit, too
  Duration mean;
  for (const FaultAction& action : plan.faults) {
    if (action.fault != "duplication" && action.fault != "reordering") continue;
    mean = std::max(mean, microseconds(parameter_of(action, "late-us")));
  }
  return TrueTime{plan.faulty_time.ns} + std::min(mean * kMeans, kLongest);
}

}  // namespace

void World::start_quiet_phase() {
  if (script_ != nullptr) script_->stop();
  if (shard_operator_ != nullptr) shard_operator_->stop();
  if (typed_clients_ != nullptr) typed_clients_->stop();
  if (backups_ != nullptr) backups_->stop();
  drills_->stop();
  if (!clients_idle()) {
    kernel_.after(kConvergenceLook, [this] { start_quiet_phase(); });
    return;
  }
  admin_->stop();
  if (script_ != nullptr) {
    const Duration asked = milliseconds(option_value(plan_, "final-phase-ms"));
    kernel_.after(asked > Duration{} ? asked : liveness_budget(), [this] {
      if (!script_->finished()) judge_outage({"liveness", "the script's final phase did not end"});
    });
    script_->start_final([this] { start_convergence(); });
    return;
  }
  const TrueTime from =
      last_struck_ ? kernel_.now() : std::max(kernel_.now(), end_of_echoes(plan_));
  std::uint32_t down = 0;
  for (std::uint32_t i = 0; i < cluster_->size(); ++i) down += (*cluster_)[i].running() ? 0 : 1;
  clients_.front()->start_final_operations(
      from + liveness_budget() + time_to_find_leaders(down), last_struck_.has_value(),
      [this](const std::optional<std::string>& missing) {
        if (missing)
          return judge_outage({"liveness", "in the last phase, no " + *missing + " was served"});
        start_convergence();
      });
}

// The last operations begin late if a client has waited out several timeouts at a node that is
// down.
void World::start_convergence() {
  const TrueTime deadline =
      std::max(TrueTime{plan_.time.ns} + seconds(20), kernel_.now()) + liveness_budget();
  kernel_.after(Duration{}, [this, deadline] { await_convergence(deadline); });
}

void World::await_convergence(TrueTime deadline) {
  if (options_.behaviour != nullptr) return finish();
  std::optional<Violation> open = unsettled();
  if (!open) {
    compare_contents();
    if (disaster_ == nullptr || violation_) return finish();
    return disaster_->start([this] { finish(); });
  }
  if (kernel_.now() > deadline) {
    // The last operations need not have met the group that is lost, or may have come before the
    // change of members that lost it.
    return judge_outage(std::move(*open));
  }
  kernel_.after(kConvergenceLook, [this, deadline] { await_convergence(deadline); });
}

std::optional<Violation> World::unsettled() {
  if (typed_clients_ != nullptr) {
    if (std::optional<Violation> open = typed_clients_->unsettled()) return open;
  }
  if ((shard_operator_ != nullptr && !shard_operator_->idle()) ||
      (backups_ != nullptr && !backups_->idle()))
    return Violation{"liveness", "the operator was not answered"};
  if (!drills_->idle()) return Violation{"liveness", "a drill was not answered"};
  for (GroupId group = kMetaGroup; group.value <= cluster_->groups(); group = group.next()) {
    if (std::optional<Violation> open = unsettled(group)) return open;
  }
  if (std::optional<Violation> left = duties_left()) return left;
  if (cluster_->groups() == 1) return std::nullopt;
  if (std::optional<std::string> flaw = outdated_cluster_map(*cluster_))
    return Violation{"liveness", std::move(*flaw)};
  return std::nullopt;
}

std::optional<Violation> World::duties_left() {
  if (calm_since() == kEndOfTime) return std::nullopt;
  if (std::optional<Violation> unready = readiness_->unready_member()) return unready;
  const StateMachine& first = cluster_->leader(kMetaGroup)->replica(kMetaGroup)->state_machine();
  if (first.feature_level() < kFeatureLevel && !last_struck_)
    return Violation{"liveness", "every member is upgraded, and the feature level has not risen"};
  const bool evens_out = option_value(plan_, "auto-rebalance") != 0 && cluster_->groups() > 1;
  if (evens_out && !first.shards().directory.rebalance(first.shards().map).empty())
    return Violation{"liveness", "the slots were not rebalanced"};
  return cluster_->placement().selective ? unfinished_placement(*cluster_) : std::nullopt;
}

std::optional<Violation> World::unsettled(GroupId group) {
  Violation apart =
      in_group(group, oracles_.groups(), {"liveness", "the members did not reach the same state"});
  const Process* leader = cluster_->leader(group);
  if (leader == nullptr) return apart;
  const Protocol& leading = *leader->protocol(group);
  const ProtocolStatus at_leader = leading.status();
  if (leading.configuration().joint())
    return Violation{"liveness", "a change of the members was never completed"};
  if (at_leader.commit < at_leader.last) return apart;
  // A member that is down never catches up, and the one that it replaces stays.
  const std::vector<NodeId> wanted = cluster_->wanted(group).members();
  const auto runs = [this](NodeId id) {
    const Process* process = cluster_->find(id);
    return process != nullptr && process->running();
  };
  if (group != kMetaGroup && std::ranges::all_of(wanted, runs) &&
      leading.configuration().members() != wanted) {
    return Violation{"liveness", "group " + std::to_string(group.value) +
                                     " did not get the members that it should have"};
  }
  for (const NodeId id : leading.configuration().members()) {
    const Process* process = cluster_->find(id);
    if (process == nullptr || !process->running()) continue;
    const Protocol* protocol = process->protocol(group);
    if (protocol == nullptr || protocol->status().applied < at_leader.commit) return apart;
    if (process->replica(group)->snapshot_in_progress())
      return in_group(group, oracles_.groups(),
                      violation_at(id, "liveness", "never ended its snapshot"));
  }
  std::string left = left_over_in(leader->replica(group)->state_machine());
  if (left.empty()) return std::nullopt;
  return Violation{"liveness", std::move(left)};
}

void World::compare_contents() {
  for (std::uint32_t i = 0; i < cluster_->size(); ++i) {
    for (const Replica* replica : (*cluster_)[i].replicas()) {
      if (replica->mid_command() || replica->vacant()) continue;
      oracles_.of(replica->group()).compare_contents(i, replica->state_machine());
    }
  }
}

}  // namespace synchrodb::sim
