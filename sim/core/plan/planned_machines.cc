#include "sim/core/plan/planned_machines.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/format.h"
#include "base/text.h"
#include "sim/core/plan/plan_text.h"

namespace synchrodb::sim {
namespace {

constexpr std::array<std::string_view, 5> kMachineRoles{"process", "service", "machine", "client",
                                                        "operator"};
// An application has a few machines besides those of its processes.
constexpr std::size_t kMaxMachines = 2 * kMaxClients;

bool is_one_line(const std::string& text) {
  return std::ranges::none_of(text, [](unsigned char byte) { return byte < ' ' || byte == 0x7f; });
}

}  // namespace

std::vector<std::uint32_t> machines_called(const Plan& plan, std::string_view target) {
  std::vector<std::uint32_t> of_role;
  for (std::uint32_t i = 0; i < plan.machines.size(); ++i) {
    if (plan.machines[i].name == target) return {i};
    if (plan.machines[i].role == target) of_role.push_back(i);
  }
  return of_role;
}

bool suits_machines(FaultKind kind) {
  switch (kind) {
    case FaultKind::kDuplication:
    case FaultKind::kBitFlip:
    case FaultKind::kMessageTypeLoss:
    case FaultKind::kPartitionIsolateLeader:
      return false;
    case FaultKind::kCrash:
    case FaultKind::kRestart:
    case FaultKind::kPauseClockRunning:
    case FaultKind::kClockOffset:
    case FaultKind::kPowerOutage:
      return true;
    default:
      return is_among(std::string(spec_of(kind).family),
                      {"network", "connection", "application", "operator", "threads"});
  }
}

Result<> check_machines(const Plan& plan) {
  if (plan.machines.size() > kMaxMachines)
    return invalid_field("machines", formatted("more than {}", kMaxMachines));
  std::set<std::string_view> names;
  for (std::size_t i = 0; i < plan.machines.size(); ++i) {
    const PlannedMachine& machine = plan.machines[i];
    const std::string field = formatted("machines[{}]", i);
    if (machine.name.empty() || !is_one_line(machine.name + machine.supervised + machine.prepared))
      return invalid_field(field, "needs a name, and each of its texts must be one line");
    if (!names.insert(machine.name).second)
      return invalid_field(field + ".name", printable_name(machine.name) + " is named twice");
    if (!std::ranges::contains(kMachineRoles, machine.role))
      return invalid_field(field + ".role", "is none of " + join(kMachineRoles, ", "));
  }
  return {};
}

Result<> check_aim_at_machines(const std::string& field, const FaultAction& action,
                               const Plan& plan) {
  const FaultKind kind = find_fault(action.fault).value();
  const bool needs_action =
      kind == FaultKind::kOperatorAction || kind == FaultKind::kKnobs || kind == FaultKind::kHoldAt;
  if (needs_action == action.action.empty() || !is_one_line(action.action))
    return invalid_field(field + ".action",
                         "operator-action, knobs and hold-at need one, and no other fault has one");
  const bool is_aimed = !machines_called(plan, action.target).empty();
  if ((!is_aimed && plan.nodes > 0) || suits_machines(kind) || is_nature(action)) return {};
  return invalid_field(field + ".fault",
                       action.fault + " strikes only the nodes of a cluster" +
                           (is_aimed ? ", and not " + printable_name(action.target)
                                     : std::string(", and this test has none")));
}

}  // namespace synchrodb::sim
