#include "sim/explore/shrink/resample.h"

#include <algorithm>
#include <utility>

namespace synchrodb::sim {
namespace {

// Each fault gets a random rank, and the best are kept: the more recent, the likelier.
std::vector<FaultAction> recent_faults(const Plan& plan, Duration failed_at, std::size_t count,
                                       Draw& draw) {
  const Duration blur = milliseconds(draw.doubling(100, 3'200));
  std::vector<std::pair<Duration, FaultAction>> ranked;
  for (const FaultAction& action : plan.faults) {
    if (action.at > failed_at && action.on != kEndOfFaults) continue;
    const Duration age = std::max(failed_at - (action.at + action.lasting), Duration{});
    ranked.emplace_back(draw.between(Duration{}, age + blur), action);
  }
  std::ranges::stable_sort(ranked, {}, &std::pair<Duration, FaultAction>::first);
  ranked.resize(std::min(count, ranked.size()));
  std::vector<FaultAction> faults;
  faults.reserve(ranked.size());
  for (auto& [rank, action] : ranked) faults.push_back(std::move(action));
  return faults;
}

// The fault stands in for its repetitions: it lasts for most of the faulty phase, and strikes a
// share of the messages or writes, so that the nodes still make progress.
void prolong(FaultAction& action, Duration faulty_time, Draw& draw) {
  action.at = std::min(action.at, faulty_time / 10);
  action.lasting = faulty_time - action.at;
  if (const auto ppm = action.parameters.find("ppm");
      ppm != action.parameters.end() && ppm->second == 1'000'000) {
    ppm->second = draw.between(3, 9) * 100'000;
  }
  if (!action.message.empty() && draw.coin()) action.nodes.clear();
}

// Faults draw their victims from one stream, so the removal of one gives the later ones other
// victims. A guess at the old ones restores the run, and named victims stay through later removals.
void guess_victims(FaultAction& action, std::uint32_t nodes, Draw& draw) {
  if (!is_among(action.target, {"random", "follower", "minority", "majority"})) return;
  std::uint32_t count = action.target == "minority" ? (nodes - 1) / 2 : 1;
  if (action.target == "majority") count = nodes / 2 + 1;
  if (count == 0 || nodes == 0) return;
  action.target.clear();
  for (std::uint32_t node = 0; node < nodes; ++node) {
    if (draw.chance(count - action.nodes.size(), nodes - node)) action.nodes.push_back(node);
  }
}

}  // namespace

Plan resample(Plan plan, Duration failed_at, Draw& draw) {
  if (draw.chance(1, 4)) {
    plan.faults.erase(plan.faults.begin() + draw.between(0, std::ssize(plan.faults) - 1));
    for (FaultAction& action : plan.faults) guess_victims(action, plan.nodes, draw);
    return plan;
  }
  const auto count = static_cast<std::size_t>(draw.doubling(2, std::ssize(plan.faults) - 1));
  plan.faults = recent_faults(plan, std::min(failed_at, plan.faulty_time), count, draw);
  const std::uint64_t prolonged_quarters = draw.below(5);
  for (FaultAction& action : plan.faults) {
    if (action.lasting > Duration{} && draw.chance(prolonged_quarters, 4))
      prolong(action, plan.faulty_time, draw);
  }
  std::ranges::stable_sort(plan.faults, {}, &FaultAction::at);
  plan.noise_key = draw.next();
  plan.overrides.clear();
  plan.branches.clear();
  return plan;
}

}  // namespace synchrodb::sim
