#include "sim/systems/programs/program_rules.h"

#include "base/format.h"
#include "sim/core/plan/fault_table.h"
#include "sim/core/plan/options.h"

namespace synchrodb::sim {
namespace {

// Why not; empty: it can.
std::string why_not_for_programs(const FaultAction& action) {
  if (!action.message.empty()) return "the simulator does not know their messages";
  if (!is_among(action.on, {"", "sync-started", "became-leader", std::string(kEndOfFaults)})) {
    return "their only moments are sync-started and became-leader";
  }
  const FaultKind kind = find_fault(action.fault).value();
  if (is_among(std::string(spec_of(kind).family), {"cluster", "shards", "code"})) {
    return "it needs SynchroDB's engine";
  }
  switch (kind) {
    case FaultKind::kBitFlip:
    case FaultKind::kMessageTypeLoss:
      return "TCP hides it from them";
    case FaultKind::kWipeAndRejoin:
    case FaultKind::kMemoryLimit:
    case FaultKind::kUnmountedDisk:
    case FaultKind::kCopiedFolder:
    case FaultKind::kClockBoundViolated:
    case FaultKind::kWipedUnderOldName:
    case FaultKind::kDiskRollback:
    case FaultKind::kMinorityOutage:
      return "it needs SynchroDB's engine";
    default:
      return "";
  }
}

class ProgramRules final : public SystemRules {
 public:
  std::string_view name() const override { return "programs"; }
  Result<> check_runnable(const Plan& plan) const override;
};

Result<> ProgramRules::check_runnable(const Plan& plan) const {
  if (plan.needs_protocol()) {
    return Error{ErrorCode::kInvalid,
                 "the plan is for a protocol's nodes, and cannot run without them"};
  }
  if (groups_in(plan) > 1) {
    return Error{ErrorCode::kInvalid,
                 "options.groups: only the engine has groups, programs have none"};
  }
  for (std::size_t i = 0; i < plan.faults.size(); ++i) {
    const std::string why = why_not_for_programs(plan.faults[i]);
    if (why.empty()) continue;
    return Error{ErrorCode::kInvalid, formatted("faults[{}]: {} cannot strike programs: {}", i,
                                                plan.faults[i].fault, why)};
  }
  return {};
}

}  // namespace

const SystemRules& program_rules() {
  static const ProgramRules rules;
  return rules;
}

bool suits_programs(const FaultAction& action) {
  return why_not_for_programs(action).empty();
}

}  // namespace synchrodb::sim
