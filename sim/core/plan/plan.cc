#include "sim/core/plan/plan.h"

#include <algorithm>
#include <array>
#include <limits>
#include <ranges>
#include <set>

#include "base/assert.h"
#include "base/format.h"
#include "base/text.h"
#include "sim/core/plan/fault_table.h"
#include "sim/core/plan/options.h"
#include "sim/core/plan/plan_text.h"
#include "sim/core/plan/planned_machines.h"
#include "sim/core/plan/property_table.h"
#include "sim/core/plan/system_rules.h"
#include "sim/core/plan/workload_table.h"
#include "sim/core/support/duration_text.h"
#include "sim/core/support/nearest_word.h"

namespace synchrodb::sim {
namespace {

constexpr std::array<std::string_view, 3> kStrategies{"fifo", "random", "pct"};
constexpr std::array<std::string_view, 8> kTargets{"leader",   "follower", "followers", "random",
                                                   "minority", "majority", "all",       "there"};
constexpr std::array<std::string_view, 12> kMoments{
    "became-candidate", "became-leader",      "vote-granted",     "configuration",
    "snapshot-taken",   "snapshot-installed", "transfer-started", "stepped-down",
    "truncated",        "recovered",          "snapshot-piece",   "sync-started"};
constexpr std::int64_t kMaxWeight = 1'000'000;
constexpr std::int64_t kMillion = 1'000'000;

// What a hostile plan says, cut to what fits a message.
std::string in_quotes(std::string_view text) {
  return "\"" + printable_name(text) + (text.size() > 60 ? "…\"" : "\"");
}

// "unknown fault "crush"; did you mean crash?", or which list has the right names.
template <class Table>
std::string unknown(const std::string& kind, const std::string& name, const Table& table) {
  const std::string guess = did_you_mean(name, names_in(table));
  const std::string table_name = kind == "property" ? "properties" : kind + "s";
  return "unknown " + kind + " " + in_quotes(name) +
         (guess.empty() ? "; `synchrodb sim list " + table_name + "` names them" : guess) +
         note_on_missing_systems();
}

Result<> check_range(const std::string& field, std::int64_t value, std::int64_t low,
                     std::int64_t high) {
  if (value >= low && value <= high) return {};
  return invalid_field(field, formatted("{} is outside {} to {}", value, low, high));
}

Result<> check_time(const std::string& field, Duration time) {
  if (time.ns > 0 && time <= kMaxTime) return {};
  return invalid_field(field, "must be more than 0 and at most " + format_duration(kMaxTime));
}

Result<> check_strategy(const std::string& strategy) {
  if (std::ranges::count(kStrategies, strategy) > 0) return {};
  return invalid_field("strategy", in_quotes(strategy) + " is none of fifo, random, pct");
}

Result<> check_defect(const std::string& name) {
  if (name.empty()) return {};
  const bool known = std::any_of(defect_table().begin(), defect_table().end(),
                                 [&](const DefectSpec& defect) { return defect.name == name; });
  if (!known) {
    return invalid_field("defect", unknown("defect", name, defect_table()));
  }
  if (!defects_compiled_in()) {
    return invalid_field("defect",
                         "this build contains no defects; build one that does with "
                         "`cmake --preset defects && cmake --build --preset defects` and use "
                         "build/defects/bin/synchrodb-sim");
  }
  return {};
}

Result<> check_mix(const WorkloadPlan& workload, const WorkloadSpec& spec) {
  std::int64_t total = 0;
  for (const auto& [name, weight] : workload.mix) {
    const std::string field = "workload.mix." + in_quotes(name);
    if (find_operation(spec, name) == nullptr) {
      return invalid_field(field, "the workload " + workload.name + " has no such operation" +
                                      did_you_mean(name, names_in(spec.operations)));
    }
    if (Result<> range = check_range(field, weight, 0, kMaxWeight); !range) return range;
    total += weight;
  }
  if (total == 0) return invalid_field("workload.mix", "no kind of operation has a weight above 0");
  return {};
}

Result<> check_workload(const WorkloadPlan& workload) {
  const WorkloadSpec* spec = find_workload(workload.name);
  if (spec == nullptr) {
    return invalid_field("workload.name", unknown("workload", workload.name, workload_table()));
  }
  if (Result<> r = check_range("workload.clients", workload.clients, 1, kMaxClients); !r) return r;
  if (Result<> r = check_range("workload.milli_rate", workload.milli_rate, 1, kMaxMilliRate); !r) {
    return r;
  }
  if (Result<> r = check_range("workload.keys", workload.keys, 1, kMaxKeys); !r) return r;
  return check_mix(workload, *spec);
}

// What a plan within the fault budget may not do, since no correct engine survives it.
Result<> check_budget(const std::string& field, const FaultAction& action, const FaultSpec& spec,
                      const Plan& plan) {
  if (plan.beyond_budget) return {};
  const std::string remedy = "; only with \"beyond_budget\": true";
  if (spec.family == "beyond") {
    return invalid_field(field + ".fault", action.fault + " exceeds the fault budget" + remedy);
  }
  if (spec.kind == FaultKind::kClockDrift) {
    const std::int64_t drift = parameter_of(action, "ppm");
    const std::int64_t bound = option_value(plan, "clock-drift-bound-ppm");
    if (drift > bound || drift < -bound) {
      return invalid_field(field + ".parameters.ppm",
                           formatted("drift beyond clock-drift-bound-ppm ({}){}", bound, remedy));
    }
  }
  return {};
}

bool damages_disk(FaultKind kind) {
  return kind == FaultKind::kBitRot || kind == FaultKind::kMisdirectedWrite ||
         kind == FaultKind::kWipeAndRejoin;
}

template <class Words>
Result<> check_word(const std::string& field, const std::string& word, const Words& known) {
  if (word.empty() || std::find(known.begin(), known.end(), word) != known.end()) return {};
  return invalid_field(field, in_quotes(word) + " is none of " + join(known, ", "));
}

// The names and roles of the plan's machines are targets too.
Result<> check_target(const std::string& field, const std::string& target, const Plan& plan) {
  if (!machines_called(plan, target).empty()) return {};
  constexpr std::size_t kMostNames = 20;
  std::vector<std::string_view> known(kTargets.begin(), kTargets.end());
  for (const PlannedMachine& machine : plan.machines | std::views::take(kMostNames)) {
    known.push_back(machine.name);
    if (!std::ranges::contains(known, machine.role)) known.push_back(machine.role);
  }
  return check_word(field, target, known);
}

Result<> check_aim(const std::string& field, const FaultAction& action, const Plan& plan) {
  const Vocabulary& own = plan.protocol;
  if (!action.message.empty() && action.fault != "loss" && action.fault != "reordering") {
    return invalid_field(field + ".message", "only loss and reordering aim at a message type");
  }
  if (!action.message.empty() && own.messages.empty()) {
    return invalid_field(field + ".message", "needs a protocol that declares its message types");
  }
  if (own.empty()) {
    if (Result<> r = check_target(field + ".target", action.target, plan); !r) return r;
    return check_word(field + ".on", action.on, rules_of(plan).moments());
  }
  if (Result<> r = check_word(field + ".target", action.target, own.targets()); !r) return r;
  if (Result<> r = check_word(field + ".on", action.on, own.moments()); !r) return r;
  return check_word(field + ".message", action.message, own.messages);
}

Result<> check_system(const std::string& name) {
  if (find_system(name) != nullptr) return {};
  const auto names = known_systems() | std::views::transform(&SystemRules::name);
  return invalid_field("system", in_quotes(name) + " is none of " + join(names, ", "));
}

std::int64_t peer_of(const FaultAction& action) {
  return action.parameters.contains("peer") ? action.parameters.at("peer") : -1;
}

Result<> check_victims(const std::string& field, const FaultAction& action, const Plan& plan) {
  if (!action.nodes.empty() && !action.target.empty()) {
    return invalid_field(field + ".target", "either nodes or a target, not both");
  }
  if (Result<> r = check_aim(field, action, plan); !r) return r;
  if (Result<> r = check_aim_at_machines(field, action, plan); !r) return r;
  if (action.target == "there" && action.on.empty()) {
    return invalid_field(field + ".target",
                         "\"there\" is where something happened: it needs \"on\"");
  }
  if (action.parameters.contains("skip") && action.on.empty())
    return invalid_field(field + ".parameters.skip", "counts moments, so it needs \"on\"");
  const std::int64_t peer = peer_of(action);
  if (peer >= plan.nodes || (action.nodes.size() == 1 && peer == action.nodes.front())) {
    return invalid_field(
        field + ".parameters.peer",
        formatted("{} is not another founding member (0 to {})", peer, plan.nodes - 1));
  }
  std::set<std::uint32_t> seen;
  for (const std::uint32_t node : action.nodes) {
    if (node >= plan.nodes) {
      return invalid_field(field + ".nodes", formatted("{} is not a founding member (0 to {})",
                                                       node, plan.nodes - 1));
    }
    if (!seen.insert(node).second) {
      return invalid_field(field + ".nodes", formatted("{} is named twice", node));
    }
  }
  return {};
}

Result<> check_outage(const std::string& field, const FaultAction& action, FaultKind kind) {
  FaultAction expected = outage(kind);
  expected.parameters = action.parameters;
  if (action == expected) return {};
  return invalid_field(field,
                       action.fault +
                           " strikes when the faulty phase ends, and chooses its own victims: it "
                           "needs \"at\": \"0s\" and \"on\": \"" +
                           expected.on + "\", and takes no lasting, nodes or target");
}

Result<> check_action(const std::string& field, const FaultAction& action, const Plan& plan) {
  const std::optional<FaultKind> kind = find_fault(action.fault);
  if (!kind) {
    return invalid_field(field + ".fault", unknown("fault", action.fault, fault_table()));
  }
  const FaultSpec& spec = spec_of(*kind);
  const bool is_setting = is_nature(action) && rules_of(plan).takes_settings();
  if (*kind == FaultKind::kBuggify || (*kind == FaultKind::kKnobs && !is_setting)) {
    return invalid_field(field + ".fault",
                         action.fault + " is not a timed fault: it stands in the plan's " +
                             (*kind == FaultKind::kKnobs ? "options" : "buggify"));
  }
  if (action.at.ns < 0 || action.at > plan.faulty_time) {
    return invalid_field(
        field + ".at", "outside the faulty phase (0 to " + format_duration(plan.faulty_time) + ")");
  }
  if (action.lasting.ns < 0 || action.lasting > kMaxTime) {
    return invalid_field(field + ".lasting", "must be 0 to " + format_duration(kMaxTime));
  }
  for (const auto& [name, value] : action.parameters) {
    const auto parameter =
        std::find_if(spec.parameters.begin(), spec.parameters.end(),
                     [&wanted = name](const FaultParameter& p) { return p.name == wanted; });
    const std::string where = field + ".parameters." + in_quotes(name);
    if (parameter == spec.parameters.end()) {
      return invalid_field(where,
                           "unknown parameter" + did_you_mean(name, names_in(spec.parameters)));
    }
    if (Result<> r = check_range(where, value, parameter->low, parameter->high); !r) return r;
  }
  if (spec.family == "outage") return check_outage(field, action, *kind);
  if (Result<> r = check_victims(field, action, plan); !r) return r;
  if (Result<> r = check_budget(field, action, spec, plan); !r) return r;
  return rules_of(plan).check_fault(field, action, plan);
}

Result<> check_damage(const Plan& plan) {
  if (plan.beyond_budget) return {};
  const bool changes = std::any_of(plan.faults.begin(), plan.faults.end(), [](const auto& action) {
    return action.fault == spec_of(FaultKind::kMembershipChange).name;
  });
  const std::uint32_t budget = damage_budget(plan, changes);
  std::set<std::uint32_t> damaged;
  for (std::size_t i = 0; i < plan.faults.size(); ++i) {
    const FaultAction& action = plan.faults[i];
    if (!damages_disk(*find_fault(action.fault))) continue;
    const std::string field = formatted("faults[{}].nodes", i);
    if (action.nodes.empty()) {
      return invalid_field(
          field, formatted("{} needs its victims by number: the budget allows {} in the whole run",
                           action.fault, budget));
    }
    damaged.insert(action.nodes.begin(), action.nodes.end());
    if (damaged.size() > budget) {
      return invalid_field(field, formatted("more than {} nodes with damaged disks exceed the "
                                            "fault budget; only with \"beyond_budget\": true",
                                            budget));
    }
  }
  return {};
}

Result<> check_faults(const Plan& plan) {
  if (Result<> r = rules_of(plan).check_size(plan); !r) return r;
  if (plan.faults.size() > kMaxFaultActions) {
    return invalid_field("faults", formatted("more than {}", kMaxFaultActions));
  }
  for (std::size_t i = 0; i < plan.faults.size(); ++i) {
    const std::string field = formatted("faults[{}]", i);
    if (Result<> r = check_action(field, plan.faults[i], plan); !r) return r;
    if (i > 0 && plan.faults[i].at < plan.faults[i - 1].at) {
      return invalid_field(field + ".at", "earlier than the fault before it");
    }
  }
  return check_damage(plan);
}

Result<> check_branches(const Plan& plan) {
  if (plan.branches.size() > kMaxBranches) {
    return invalid_field("branches", formatted("more than {}", kMaxBranches));
  }
  for (std::size_t i = 0; i < plan.branches.size(); ++i) {
    const std::string field = formatted("branches[{}].at", i);
    const Duration at = plan.branches[i].at;
    if (at.ns < 0 || at > plan.time) {
      return invalid_field(field, "outside the run (0 to " + format_duration(plan.time) + ")");
    }
    if (i > 0 && at < plan.branches[i - 1].at) {
      return invalid_field(field, "earlier than the branch before it");
    }
  }
  return {};
}

Result<> check_code(const Plan& plan) {
  const auto sites = buggify_sites();
  for (const auto& [site, ppm] : plan.buggify) {
    const std::string field = "buggify." + in_quotes(site);
    if (std::find(sites.begin(), sites.end(), site) == sites.end()) {
      return invalid_field(field,
                           "unknown site" + did_you_mean(site, {sites.begin(), sites.end()}));
    }
    if (Result<> r = check_range(field, ppm, 0, kMillion); !r) return r;
  }
  for (std::size_t i = 0; i < plan.overrides.size(); ++i) {
    const std::string& purpose = plan.overrides[i].purpose;
    if (purpose.empty() || purpose.size() > 100) {
      return invalid_field(formatted("overrides[{}].purpose", i), "must be 1 to 100 bytes");
    }
  }
  return {};
}

Result<> check_tolerated(const Plan& plan) {
  for (std::size_t i = 0; i < plan.tolerated.size(); ++i) {
    const std::string field = formatted("tolerated[{}]", i);
    const std::string& name = plan.tolerated[i];
    if (name.empty() || name.size() > 100) return invalid_field(field, "must be 1 to 100 bytes");
    if (std::find(plan.tolerated.begin(), plan.tolerated.begin() + static_cast<std::ptrdiff_t>(i),
                  name) != plan.tolerated.begin() + static_cast<std::ptrdiff_t>(i)) {
      return invalid_field(field, in_quotes(name) + " is named twice");
    }
  }
  return {};
}

// They are printed in errors, so none may steer a terminal.
// Only Python code can have properties beyond the table.
Result<> check_known_properties(const Plan& plan) {
  for (std::size_t i = 0; i < plan.tolerated.size(); ++i) {
    if (find_property(plan.tolerated[i]) != nullptr) continue;
    return invalid_field(formatted("tolerated[{}]", i),
                         unknown("property", plan.tolerated[i], property_table()));
  }
  return {};
}

Result<> check_needs(const Plan& plan) {
  const auto is_control = [](unsigned char byte) { return byte < ' ' || byte == 0x7f; };
  for (std::size_t i = 0; i < plan.needs.size(); ++i) {
    if (plan.needs[i].empty() || std::ranges::any_of(plan.needs[i], is_control))
      return invalid_field(formatted("needs[{}]", i), "must be one line of text");
  }
  return {};
}

Result<> check_fault_words(const PlanShape& shape) {
  for (const std::string& word : shape.faults) {
    if (word == "none" || word == "all") {
      if (shape.faults.size() == 1) continue;
      return invalid_field("faults", "\"" + word + "\" stands alone");
    }
    const std::vector<FaultKind> named = select_faults(word);
    if (named.empty()) {
      return invalid_field("faults", "unknown fault or family " + in_quotes(word) +
                                         "; `synchrodb sim list faults` names them");
    }
    if (spec_of(named.front()).family == "application") {
      return invalid_field("faults", in_quotes(word) + " needs an application: synchrodb app");
    }
    if (spec_of(named.front()).family == "operator") {
      return invalid_field("faults", in_quotes(word) + " needs a system that has actions");
    }
    if (spec_of(named.front()).family == "threads") {
      return invalid_field("faults", in_quotes(word) + " needs unmodified programs");
    }
    const auto groups = shape.options.find("groups");
    if (groups != shape.options.end() && groups->second == 1 &&
        named == std::vector{FaultKind::kSlotMove}) {
      return invalid_field("faults", in_quotes(word) + " needs the option groups, 2 or more");
    }
    const bool within = std::any_of(named.begin(), named.end(), [](FaultKind kind) {
      return spec_of(kind).family != "beyond";
    });
    if (!within && !shape.beyond_budget) {
      return invalid_field("faults",
                           in_quotes(word) + " exceeds the fault budget; add --beyond-budget");
    }
  }
  return {};
}

// Partitions of version 1 drew their own sides, and isolated or bridged by one node.
void keep_victims_of_version_1(FaultAction& action) {
  const std::string& target = action.target;
  const bool several = action.nodes.size() > 1 || target == "followers" || target == "minority" ||
                       target == "majority" || target == "all";
  if (action.fault == "partition-isolate-one" && several) {
    action.nodes.resize(std::min<std::size_t>(action.nodes.size(), 1));
    if (action.nodes.empty()) action.target = target == "followers" ? "follower" : "random";
  } else if (action.fault == "partition-halves" || action.fault == "partition-majority-minority" ||
             (action.fault == "partition-bridge" && several)) {
    action.nodes.clear();
    if (!target.empty()) action.target = "all";
  }
}

}  // namespace

Error invalid_field(const std::string& field, const std::string& why) {
  return {ErrorCode::kInvalid, field + ": " + why};
}

bool names_fault(const PlanShape& shape, FaultKind kind) {
  return std::ranges::any_of(shape.faults, [kind](const std::string& word) {
    return std::ranges::contains(select_faults(word), kind);
  });
}

bool permits(const PlanShape& shape, FaultKind kind) {
  return shape.faults.empty() || is_among("all", shape.faults) || names_fault(shape, kind);
}

std::span<const std::string_view> moment_table() {
  return kMoments;
}

std::int64_t parameter_of(const FaultAction& action, std::string_view name) {
  const auto position = action.parameters.find(std::string(name));
  if (position != action.parameters.end()) return position->second;
  const std::optional<FaultKind> kind = find_fault(action.fault);
  SYNCHRODB_ASSERT(kind.has_value(), "a valid plan names faults of the table");
  for (const FaultParameter& parameter : spec_of(*kind).parameters) {
    if (parameter.name == name) return parameter.standard;
  }
  SYNCHRODB_ASSERT(false, "asked for a parameter that the fault does not have");
}

FaultAction outage(FaultKind kind) {
  FaultAction action;
  action.fault = spec_of(kind).name;
  action.on = kEndOfFaults;
  return action;
}

FaultAction swarm_minority_outage() {
  FaultAction action = outage(FaultKind::kMinorityOutage);
  action.parameters["percent"] = 50;
  return action;
}

bool is_nature(const FaultAction& action) {
  if (action.at != Duration{} || action.lasting != Duration{}) return false;
  if (action.fault == "link-bias")
    return peer_of(action) >= 0 && !action.nodes.empty() && action.on.empty();
  return action.fault == "delay" || action.fault == "disk-latency" || action.fault == "knobs";
}

void add_fault(Plan& plan, FaultAction action) {
  const auto later = std::ranges::upper_bound(plan.faults, action.at, {}, &FaultAction::at);
  plan.faults.insert(later, std::move(action));
}

void add_swarm_minority_outage(Plan& plan) {
  const bool copies_are_limited = plan.options.contains("copies") && plan.options["copies"] > 0;
  if (plan.beyond_budget || plan.needs_protocol() || copies_are_limited) return;
  add_fault(plan, swarm_minority_outage());
}

void upgrade_from_version_1(Plan& plan) {
  plan.version = kPlanVersion;
  std::ranges::for_each(plan.faults, keep_victims_of_version_1);
  add_swarm_minority_outage(plan);
}

Plan branch(Plan plan, Duration at, std::uint64_t noise_key) {
  std::erase_if(plan.branches, [at](const PlanBranch& earlier) { return earlier.at > at; });
  plan.branches.push_back(PlanBranch{at, noise_key});
  return plan;
}

Result<> validate(const Plan& plan) {
  if (plan.version != kPlanVersion) {
    return invalid_field("version", formatted("{} is not {}, the one that this build runs",
                                              plan.version, kPlanVersion));
  }
  if (Result<> r = check_system(plan.system); !r) return r;
  const bool needs_nodes = plan.machines.empty() || plan.system == kDefaultSystem;
  if (Result<> r = check_range("nodes", plan.nodes, needs_nodes ? 1 : 0, kMaxNodes); !r) return r;
  if (Result<> r = check_machines(plan); !r) return r;
  if (Result<> r = check_time("time", plan.time); !r) return r;
  if (plan.faulty_time.ns < 0 || plan.faulty_time > plan.time) {
    return invalid_field("faulty_time", "must be 0 to the plan's time");
  }
  if (Result<> r = check_strategy(plan.strategy); !r) return r;
  if (Result<> r = validate_options(plan.options); !r) return r;
  if (Result<> r = rules_of(plan).check_options(plan.options, plan.beyond_budget); !r) return r;
  if (Result<> r = check_workload(plan.workload); !r) return r;
  if (Result<> r = validate(plan.protocol); !r) return r;
  if (plan.operations) {
    if (Result<> r = validate(*plan.operations, plan.workload.clients); !r) return r;
  }
  if (Result<> r = check_faults(plan); !r) return r;
  if (Result<> r = check_code(plan); !r) return r;
  if (Result<> r = check_branches(plan); !r) return r;
  if (Result<> r = check_tolerated(plan); !r) return r;
  if (Result<> r = check_needs(plan); !r) return r;
  return check_defect(plan.defect);
}

Result<> check_self_contained(const Plan& plan) {
  if (plan.needs.empty()) return check_known_properties(plan);
  std::string text = "plan: alone it would be another run than the one that was saved. It needs";
  for (const std::string& need : plan.needs) text += "\n  " + need;
  return Error{ErrorCode::kInvalid,
               text + "\nRun it with its Test in Python: test.simulate(plan=plan)"};
}

Result<> validate(const PlanShape& shape) {
  if (Result<> r = check_range("nodes", shape.nodes, 1, kMaxNodes); !r) return r;
  if (Result<> r = check_time("time", shape.time); !r) return r;
  if (!shape.workload.empty() && find_workload(shape.workload) == nullptr) {
    return invalid_field("workload", unknown("workload", shape.workload, workload_table()));
  }
  if (Result<> r = check_range("rate", shape.milli_rate, 1, kMaxMilliRate); !r) return r;
  if (Result<> r = check_range("clients", shape.clients, 0, kMaxClients); !r) return r;
  if (Result<> r = check_fault_words(shape); !r) return r;
  if (Result<> r = validate_options(shape.options); !r) return r;
  if (Result<> r = find_system(kDefaultSystem)->check_options(shape.options, shape.beyond_budget);
      !r)
    return r;
  if (!shape.strategy.empty()) {
    if (Result<> r = check_strategy(shape.strategy); !r) return r;
  }
  return check_defect(shape.defect);
}

std::uint32_t smallest_membership(std::uint32_t nodes) {
  if (nodes >= 5) return nodes - 2;
  return nodes >= 3 ? nodes - 1 : nodes;
}

std::uint32_t damage_budget(const Plan& plan, bool membership_changes) {
  if (plan.beyond_budget) return plan.nodes;
  const std::uint32_t voters = membership_changes ? smallest_membership(plan.nodes) : plan.nodes;
  return rules_of(plan).tolerated_failures(plan, voters);
}

}  // namespace synchrodb::sim
