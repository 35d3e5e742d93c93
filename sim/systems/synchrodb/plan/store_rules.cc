#include "sim/systems/synchrodb/plan/store_rules.h"

#include <algorithm>

#include "base/format.h"
#include "sim/core/plan/planned_machines.h"
#include "sim/systems/synchrodb/plan/buggify_sites.h"
#include "sim/systems/synchrodb/plan/defect_table.h"
#include "sim/systems/synchrodb/plan/engine_options.h"
#include "sim/systems/synchrodb/plan/store_properties.h"
#include "sim/systems/synchrodb/plan/store_workloads.h"

namespace synchrodb::sim {
namespace {

Result<> check_move(const std::string& field, const FaultAction& action, const Plan& plan) {
  const std::int64_t groups = option_value(plan, "groups");
  if (groups == 1)
    return invalid_field(field + ".fault", "slot-move needs the option groups, 2 or more");
  if (parameter_of(action, "group") <= groups) return {};
  return invalid_field(field + ".parameters.group",
                       formatted("the plan has {} groups (option groups)", groups));
}

Result<> check_copies(const Plan& plan) {
  const std::int64_t copies = option_value(plan, "copies");
  if (copies > 0 && option_value(plan, "groups") == 1)
    return invalid_field("options.copies", "needs the option groups, 2 or more");
  if (copies > plan.nodes)
    return invalid_field("options.copies",
                         formatted("needs as many nodes, and there are {}", plan.nodes));
  return {};
}

// No correct engine survives these, so only a plan beyond the fault budget may have them.
Result<> check_leases(const std::string& field, const FaultAction& action, const Plan& plan) {
  if (plan.beyond_budget) return {};
  const std::string remedy = "; only with \"beyond_budget\": true";
  const FaultSpec& spec = spec_of(*find_fault(action.fault));
  if (spec.kind == FaultKind::kPauseClockStopped && option_value(plan, "lease") != 0) {
    return invalid_field(field + ".fault",
                         "a stopped clock breaks every lease (option lease)" + remedy);
  }
  if (spec.kind == FaultKind::kReconfiguredRestart && option_value(plan, "lease") == 2 &&
      parameter_of(action, "timeout-percent") < 100) {
    return invalid_field(field + ".parameters.timeout-percent",
                         "a timeout shorter than the leader's breaks its classical lease" + remedy);
  }
  return {};
}

// A test may get its programs only when it is run, so such a plan is valid until then.
Result<> check_holds(const Plan& plan) {
  for (std::size_t i = 0; i < plan.faults.size() && plan.nodes > 0; ++i) {
    const FaultAction& action = plan.faults[i];
    const std::optional<FaultKind> kind = find_fault(action.fault);
    if (!kind || spec_of(*kind).family != "threads" ||
        !machines_called(plan, action.target).empty())
      continue;
    return invalid_field(formatted("faults[{}].fault", i),
                         action.fault + " needs unmodified programs");
  }
  return {};
}

class StoreRules final : public SystemRules {
 public:
  std::string_view name() const override { return kDefaultSystem; }
  SystemTables tables() const override {
    return {store_options(),       store_workloads(), store_properties(),
            store_buggify_sites(), store_defects(),   store_has_defects()};
  }

  Result<> check_options(const OptionMap& options, bool beyond_budget) const override {
    if (Result<> r = check_combinations(options); !r) return r;
    return validate_quorums(options, beyond_budget);
  }
  Result<> check_size(const Plan& plan) const override { return check_copies(plan); }
  Result<> check_fault(const std::string& field, const FaultAction& action,
                       const Plan& plan) const override {
    if (find_fault(action.fault) == FaultKind::kSlotMove) return check_move(field, action, plan);
    return check_leases(field, action, plan);
  }
  std::uint32_t tolerated_failures(const Plan& plan, std::uint32_t members) const override {
    if (const std::int64_t copies = option_value(plan, "copies"); copies > 0)
      members = std::min(members, static_cast<std::uint32_t>(copies));
    return static_cast<std::uint32_t>(quorum_system(plan.options).tolerated_failures(members));
  }

  Result<> check_runnable(const Plan& plan) const override {
    if (plan.needs_protocol()) {
      return Error{ErrorCode::kInvalid,
                   "the plan is for a protocol's nodes, and cannot run without them"};
    }
    if (Result<> r = check_holds(plan); !r) return r;
    if (plan.system == name()) return {};
    // The plan has kept another system's rules so far.
    Plan adopted = plan;
    adopted.system = name();
    return validate(adopted);
  }

  OptionMap shipped_options() const override { return server_defaults(); }
};

}  // namespace

const SystemRules& store_rules() {
  static const StoreRules rules;
  return rules;
}

}  // namespace synchrodb::sim
