#include "sim/run/cluster_system.h"

#include <algorithm>
#include <utility>

#include "sim/core/plan/options.h"
#include "sim/core/support/script_error.h"

namespace synchrodb::sim {
namespace {

// Endpoint ids of those who are not nodes; far above the fresh ids that wiped machines come back
// under.
constexpr std::uint64_t kFirstClientEndpoint = 1'001;

NetworkOptions network_options(const Plan& plan, NetworkCodec codec) {
  NetworkOptions options;
  options.baseline = Nemesis::nature_of_links(plan);
  options.always_encode = plan.encode_messages;
  options.codec = std::move(codec);
  options.order = static_cast<LinkOrder>(option_value(plan, "ordered-links"));
  return options;
}

SocketOptions socket_options(const Plan& plan, bool carries_all_traffic) {
  return {static_cast<std::uint64_t>(option_value(plan, "split-percent")) * 10'000,
          static_cast<std::size_t>(option_value(plan, "socket-buffer-bytes")), carries_all_traffic};
}

bool options_differ_from_standard(const Plan& plan) {
  return std::any_of(plan.options.begin(), plan.options.end(), [](const auto& option) {
    return find_option(option.first)->standard != option.second;
  });
}

}  // namespace

ClusterSystem::ClusterSystem(World& world, const Plan& plan, const RunOptions& options,
                             const SystemRules& rules, Hardware hardware)
    : world_(world),
      plan_(plan),
      options_(options),
      kernel_(world.kernel()),
      network_(kernel_, world.streams(), counters_,
               network_options(plan, std::move(hardware.codec))),
      sockets_(kernel_, network_, world.streams(), counters_,
               socket_options(plan, hardware.sockets_carry_all_traffic)),
      context_{kernel_, network_, sockets_, world.streams(), counters_, world.trace()},
      machines_(context_, plan.nodes, hardware.spare_machines, Nemesis::nature_of_disks(plan)),
      rules_(rules) {
  if (const Result<> runnable = rules.check_runnable(plan); !runnable)
    throw ScriptError(runnable.error().message);
  observe_messages();
  start_watching();
}

std::vector<NodeId> ClusterSystem::client_endpoints() const {
  std::vector<NodeId> ids(std::max<std::size_t>(plan_.workload.clients, plan_.machines.size()));
  for (std::size_t i = 0; i < ids.size(); ++i) ids[i] = NodeId{kFirstClientEndpoint + i};
  return ids;
}

Duration ClusterSystem::longest_client_wait() const {
  return seconds(30) + milliseconds(option_value(plan_, "final-phase-ms"));
}

void ClusterSystem::start() {
  counters_[FaultKind::kKnobs].offered = 1;
  if (!plan_.options.empty()) {
    counters_.apply(FaultKind::kKnobs);
    if (options_differ_from_standard(plan_)) counters_.strike(FaultKind::kKnobs);
  }
  start_machines();
}

void ClusterSystem::start_machines() {
  for (std::uint32_t i = 0; i < machines_.founders(); ++i) machines_[i].start();
}

void ClusterSystem::end_faults() {
  nemesis().heal();
  end_own_faults();
  if (nemesis().planned_outage(FaultKind::kPowerOutage) != nullptr) lose_power();
}

// Everywhere at once, and nothing is left of what was not synced.
void ClusterSystem::lose_power() {
  std::vector<std::uint32_t> running;
  for (std::uint32_t i = 0; i < machines_.size(); ++i) {
    if (machines_[i].running()) running.push_back(i);
  }
  counters_.offer(FaultKind::kPowerOutage);
  nemesis().record_outage(FaultKind::kPowerOutage, running);
  for (const std::uint32_t i : running) {
    Machine& machine = machines_[i];
    if (!plan_.beyond_budget) machine.disk().heal_younger_than(Nemesis::kTellable);
    machine.set_crash_mode(CrashMode::kLoseAll, 512);
    machine.crash(true);
    machine.set_crash_mode(std::nullopt, 512);
    machine.start();
  }
}

void ClusterSystem::recover() {
  ClusterSystem::start_machines();
}

// A machine whose disk cannot be used again cannot be waited for.
std::optional<std::string> ClusterSystem::excuse_for_outage() const {
  const auto lost = std::ranges::count_if(machines_, [](const Machine& machine) {
    return machine.ended_itself() && machine.disk_was_struck();
  });
  if (lost <= rules_.tolerated_failures(plan_, machines_.founders())) return std::nullopt;
  return "a majority of the members lost its disks for good";
}

void ClusterSystem::tear_down() {
  for (std::uint32_t i = 0; i < machines_.size(); ++i) machines_[i].crash(false);
}

}  // namespace synchrodb::sim
