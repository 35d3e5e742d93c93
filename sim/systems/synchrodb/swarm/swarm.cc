// Swarm testing (Groce et al., ISSTA 2012): a run that leaves out half of what could happen reaches
// deeper than one that does a little of everything.
#include <algorithm>
#include <set>
#include <string>

#include "sim/core/plan/fault_table.h"
#include "sim/core/plan/options.h"
#include "sim/core/plan/plan.h"
#include "sim/core/plan/workload_table.h"
#include "sim/explore/swarm/draw.h"
#include "sim/explore/swarm/schedule.h"
#include "sim/systems/synchrodb/plan/buggify_sites.h"
#include "sim/systems/synchrodb/plan/store_options.h"
#include "sim/systems/synchrodb/swarm/drills.h"
#include "sim/systems/synchrodb/swarm/knobs.h"
#include "sim/systems/synchrodb/swarm/shards.h"
#include "sim/systems/synchrodb/swarm/situations.h"
#include "sim/systems/synchrodb/swarm/sizes.h"
#include "sim/systems/synchrodb/swarm/typed.h"

namespace synchrodb::sim {
namespace {

bool allowed(const FaultSpec& spec, const PlanShape& shape) {
  // The built-in workloads have neither programs nor actions of a user's.
  if (is_among(std::string(spec.family), {"application", "operator", "threads"})) return false;
  return shape.beyond_budget || spec.family != "beyond";
}

bool coin(std::uint64_t seed, std::string_view what, std::string_view name) {
  return Draw(seed, std::string(what) + "/" + std::string(name)).coin();
}

std::set<FaultKind> swarm_faults(std::uint64_t seed, const PlanShape& shape) {
  std::set<FaultKind> enabled;
  for (const FaultSpec& spec : fault_table()) {
    if (allowed(spec, shape) && coin(seed, "family", spec.family) &&
        coin(seed, "fault", spec.name)) {
      enabled.insert(spec.kind);
    }
  }
  return enabled;
}

// Of the faults that each word names some, at least one: who asks for partitions gets one.
std::set<FaultKind> asked_faults(std::uint64_t seed, const PlanShape& shape) {
  std::set<FaultKind> enabled;
  for (const std::string& word : shape.faults) {
    std::vector<FaultKind> named = select_faults(word);
    if (word == "all") {
      for (const FaultSpec& spec : fault_table()) named.push_back(spec.kind);
    }
    std::erase_if(named, [&](FaultKind kind) { return !allowed(spec_of(kind), shape); });
    if (named.empty()) continue;
    const std::size_t sure = Draw(seed, "asked/" + word).below(named.size());
    for (std::size_t i = 0; i < named.size(); ++i) {
      if (i == sure || word == "all" || coin(seed, "fault", spec_of(named[i]).name)) {
        enabled.insert(named[i]);
      }
    }
  }
  return enabled;
}

const WorkloadSpec& draw_spec(Draw& draw, bool sharded) {
  std::vector<const WorkloadSpec*> weighted;
  for (const WorkloadSpec& spec : workload_table())
    weighted.insert(weighted.end(), sharded ? spec.sharded_share : spec.share, &spec);
  return *weighted[draw.below(weighted.size())];
}

void draw_workload(std::uint64_t seed, const PlanShape& shape, const Situations& situations,
                   WorkloadPlan& workload) {
  Draw draw(seed, "workload");
  const WorkloadSpec& drawn = draw_spec(draw, asks_for_groups(shape));
  const WorkloadSpec* named = find_workload(shape.workload);
  for (const Situation* situation : situations) {
    if (named == nullptr) named = find_workload(situation->workload);
  }
  const WorkloadSpec& spec = named == nullptr ? drawn : *named;
  workload.name = spec.name;
  const auto clients = static_cast<std::uint32_t>(draw.between(3, 10));
  workload.clients = shape.clients == 0 ? clients : shape.clients;
  workload.keys = draw.pick<std::uint32_t>({1, 2, 4, 8, 8, 16});
  for (const OperationKind& operation : spec.operations) {
    // What leases allow is only seen by reads that trust them.
    const bool trusting =
        operation.name.starts_with("lease-") && Draw(seed, "operation/trusting").coin();
    if (trusting || coin(seed, "operation", operation.name)) {
      workload.mix[std::string(operation.name)] = operation.weight;
    }
  }
  // Without a read nothing is seen, without a write there is nothing to see.
  for (const bool mutates : {false, true}) {
    std::vector<const OperationKind*> candidates;
    bool present = false;
    for (const OperationKind& operation : spec.operations) {
      if (operation.mutates != mutates) continue;
      candidates.push_back(&operation);
      present = present || workload.mix.contains(std::string(operation.name));
    }
    if (present || candidates.empty()) continue;
    const OperationKind& chosen = *candidates[draw.below(candidates.size())];
    workload.mix[std::string(chosen.name)] = chosen.weight;
  }
}

// Keeps each element with probability 1/4.
template <class Container, class Name>
void thin_out(std::uint64_t seed, Container& drawn, Name name_of) {
  std::erase_if(drawn, [&](const auto& element) {
    return !Draw(seed, "kept/" + std::string(name_of(element))).chance(1, 4);
  });
}

// Other faults and knobs could drown a situation's effect, so most of its runs have few of them.
bool is_sparse(std::uint64_t seed, const Situations& situations, std::string_view what) {
  return !situations.empty() && Draw(seed, "sparse/" + std::string(what)).chance(2, 3);
}

// Lateness is owed only under plain knobs, which independent draws seldom give. The long situations
// are there for it.
bool is_plain(std::uint64_t seed, const PlanShape& shape, const Situations& situations) {
  const bool is_long = !situations.empty() && situations.front()->time > seconds(10);
  return shape.faults.empty() && Draw(seed, "plain").chance(is_long ? 4 : 1, 5);
}

bool slows_service(const std::string& option) {
  return (option.starts_with("knob-") && option.ends_with("-ms")) || option.starts_with("max-") ||
         option.starts_with("work-") || option.starts_with("client-") || option == "part-bytes" ||
         option == "socket-buffer-bytes" || option == "long-command-ms" || option == "pre-vote" ||
         option == "check-quorum";
}

void draw_options(std::uint64_t seed, const PlanShape& shape, const std::set<FaultKind>& enabled,
                  const Situations& situations, Plan& plan) {
  OptionMap drawn;
  const bool swarmed = permits(shape, FaultKind::kKnobs);
  if (swarmed) draw_modes(seed, enabled.contains(FaultKind::kMembershipChange), drawn);
  if (enabled.contains(FaultKind::kKnobs)) draw_knobs(seed, drawn);
  if (swarmed) draw_lease_duration(seed, drawn);
  if (is_sparse(seed, situations, "knobs"))
    thin_out(seed, drawn, [](const auto& option) { return option.first; });
  if (swarmed) draw_engine_knobs(seed, drawn);
  if (swarmed) drawn["command-seed"] = static_cast<std::uint32_t>(seed);
  if (swarmed) draw_server_features(seed, plan.faulty_time, drawn);
  if (is_plain(seed, shape, situations))
    std::erase_if(drawn, [](const auto& option) { return slows_service(option.first); });
  if (enabled.contains(FaultKind::kClockDrift)) {
    drawn["clock-drift-bound-ppm"] =
        Draw(seed, "drift-bound").pick<std::int64_t>({500, 5'000, 50'000, 200'000});
  }
  plan.options = shape.options;
  plan.options.merge(drawn);
}

// The last preset prevails, so that of the first situation comes last.
void apply_presets(std::uint64_t seed, const PlanShape& shape, const Situations& situations,
                   Plan& plan) {
  const auto apply = [&](Preset preset, std::string_view purpose) {
    Tuning tuning{shape, plan, Draw(seed, "preset/" + std::string(purpose))};
    if (preset != nullptr) preset(tuning);
  };
  Draw draw(seed, "presets");
  if (shape.faults.empty() && !shape.beyond_budget && !is_plain(seed, shape, situations) &&
      draw.chance(1, 4))
    apply(draw_preset(draw), "extra");
  for (auto situation = situations.rbegin(); situation != situations.rend(); ++situation)
    apply((*situation)->preset, (*situation)->name);
}

// With fewer than five nodes, flexible quorums survive no failure.
void draw_quorums(std::uint64_t seed, const PlanShape& shape, Plan& plan) {
  const auto conflicts = [&](const char* option) { return option_value(plan, option) != 0; };
  const bool may_draw = shape.draw_nodes && shape.faults.empty() && plan.nodes >= 5 &&
                        !conflicts("membership") && !conflicts("older-nodes") &&
                        !conflicts("copies");
  if (may_draw && Draw(seed, "quorums").chance(1, 6))
    set_unless_fixed(shape, plan, "election-quorum-surplus", plan.nodes >= 7 ? 2 : 1);
  if (quorum_system(plan.options).is_majority()) return;
  for (const char* refused : {"membership", "older-nodes"}) plan.options.erase(refused);
}

void draw_buggify(std::uint64_t seed, Plan& plan) {
  for (const std::string_view site : store_buggify_sites()) {
    Draw draw(seed, "buggify/" + std::string(site));
    if (!draw.chance(1, 4) || denies_service(site) || needs_groups(site)) continue;
    plan.buggify[std::string(site)] = draw.coin() ? 250'000 : draw.doubling(5'000, 500'000);
  }
}

void draw_refused_steps(std::uint64_t seed, const PlanShape& shape, Plan& plan) {
  if (!shape.faults.empty() || !Draw(seed, "refused-steps").chance(1, 3)) return;
  for (const std::string_view site : store_buggify_sites()) {
    Draw draw(seed, site);
    if (site.starts_with("requests.step-") && draw.chance(1, 3))
      plan.buggify[std::string(site)] = draw.pick({300'000, 700'000, 900'000});
  }
}

// A clock that stood still breaks every lease, and that is nobody's fault: such runs have none.
void settle_stopped_clocks(std::uint64_t seed, const PlanShape& shape, std::set<FaultKind>& enabled,
                           Plan& plan) {
  if (shape.beyond_budget || !enabled.contains(FaultKind::kPauseClockStopped)) return;
  if (option_value(plan, "lease") == 0) return;
  const bool fixed = shape.options.contains("lease");
  if (!fixed && coin(seed, "settle", "pause-clock-stopped")) {
    plan.options["lease"] = 0;
  } else {
    enabled.erase(FaultKind::kPauseClockStopped);
  }
}

// What is not promised with these options (sim/systems/synchrodb/liveness/service_watch.h) is
// counted and no verdict.
void tolerate_what_options_allow(Plan& plan) {
  const auto fails_requests = [](const auto& site) { return site.first.starts_with("requests."); };
  if (option_value(plan, "pre-vote") != 0 && option_value(plan, "check-quorum") != 0 &&
      !has_short_timeouts(plan) && std::ranges::none_of(plan.buggify, fails_requests))
    return;
  plan.tolerated = {"majority-not-served"};
}

// Most harm is mended by a later write, leader or snapshot, unless there is none.
void end_early_now_and_then(std::uint64_t seed, const PlanShape& shape, Plan& plan) {
  Draw draw(seed, "end-after-ms");
  const bool any = std::any_of(plan.faults.begin(), plan.faults.end(),
                               [](const FaultAction& action) { return !action.on.empty(); });
  if (!any || !permits(shape, FaultKind::kKnobs) || !draw.chance(1, 4)) return;
  set_unless_fixed(shape, plan, "end-after-ms",
                   draw.between(1, std::max<std::int64_t>(plan.faulty_time.ns / 1'000'000, 2)));
}

// A healed cluster under full load costs a third of a run, and its snapshots hide what the faults
// did.
void calm_down_after_faults(const PlanShape& shape, Plan& plan) {
  if (!shape.draw_rate || !permits(shape, FaultKind::kKnobs) || plan.workload.milli_rate < 100'000)
    return;
  set_unless_fixed(shape, plan, "rate-after-faults-percent", 5);
}

// Whoever names some faults gets an outage only by naming it. A power outage is drawn and thinned
// out like a knob.
void draw_outages(std::uint64_t seed, const PlanShape& shape, const std::set<FaultKind>& enabled,
                  const Situations& situations, Plan& plan) {
  if (shape.faults.empty() || shape.faults.front() == "all") {
    const bool kept =
        !is_sparse(seed, situations, "knobs") || Draw(seed, "kept/end-in-outage").chance(1, 4);
    if (kept && Draw(seed, "knob/end-in-outage").chance(1, 3))
      add_fault(plan, outage(FaultKind::kPowerOutage));
    return add_swarm_minority_outage(plan);
  }
  for (const FaultKind kind : select_faults("outage")) {
    if (enabled.contains(kind)) add_fault(plan, outage(kind));
  }
}

}  // namespace

Plan generate_plan(std::uint64_t seed, const PlanShape& asked) {
  const PlanShape shape = with_groups_if_needed(seed, asked);
  Plan plan;
  plan.seed = seed;
  plan.noise_key = noise_key_of(seed);
  plan.defect = shape.defect;
  plan.beyond_budget = shape.beyond_budget;
  Draw scheduling(seed, "strategy");
  const std::string strategy = scheduling.pick({"fifo", "fifo", "random", "pct"});
  plan.strategy = shape.strategy.empty() ? strategy : shape.strategy;

  std::set<FaultKind> enabled =
      shape.faults.empty() ? swarm_faults(seed, shape) : asked_faults(seed, shape);
  const Situations situations = draw_situations(seed, shape);
  draw_workload(seed, shape, situations, plan.workload);
  draw_size(seed, shape, situations, plan);
  plan.faulty_time = Duration{plan.time.ns / 100 * Draw(seed, "faulty-time").between(60, 70)};
  if (is_sparse(seed, situations, "faults"))
    thin_out(seed, enabled, [](FaultKind kind) { return spec_of(kind).name; });
  const bool plain = is_plain(seed, shape, situations);
  if (plain) enabled.erase(FaultKind::kBuggify);
  draw_options(seed, shape, enabled, situations, plan);
  apply_presets(seed, shape, situations, plan);
  reconcile_options(shape, plan);
  draw_quorums(seed, shape, plan);
  settle_stopped_clocks(seed, shape, enabled, plan);
  if (enabled.contains(FaultKind::kBuggify)) draw_buggify(seed, plan);
  // A write within one sector cannot be torn.
  if (enabled.contains(FaultKind::kTornWrite) && coin(seed, "straddle", "sectors")) {
    plan.buggify["wal.straddle-sectors"] = 500'000;
  }
  add_nature(seed, enabled, plan);
  draw_schedule(seed, enabled, plan);
  for (const Situation* situation : situations) play(*situation, seed, plan);
  limit_damage(plan);
  end_early_now_and_then(seed, shape, plan);
  calm_down_after_faults(shape, plan);
  if (asks_for_groups(shape)) draw_moves(seed, shape, plan);
  if (asks_for_groups(shape) && !plain) draw_refused_steps(seed, shape, plan);
  draw_typed_clients(seed, shape, plan);
  if (permits(shape, FaultKind::kKnobs)) draw_drills(seed, shape, plain, plan);
  draw_outages(seed, shape, enabled, situations, plan);
  draw_operator(seed, shape, plan);
  tolerate_what_options_allow(plan);
  // Bits can only flip in bytes.
  plan.encode_messages = enabled.contains(FaultKind::kBitFlip) || Draw(seed, "encode").chance(1, 8);
  return plan;
}

}  // namespace synchrodb::sim
