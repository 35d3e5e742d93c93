#include "sim/systems/protocol/protocol_rules.h"

#include "base/format.h"
#include "sim/core/plan/fault_table.h"
#include "sim/core/plan/options.h"

namespace synchrodb::sim {
namespace {

// Why not; empty: it does.
std::string unsuitable(const FaultAction& action, const Vocabulary& declared) {
  if (!action.target.empty() && !is_among(action.target, declared.targets())) {
    return "it declares no role " + action.target +
           "; name nodes, or random, minority, majority, all";
  }
  switch (find_fault(action.fault).value()) {
    case FaultKind::kPartitionIsolateLeader:
      return "it follows the engine's leader; partition-isolate-one can aim at a role";
    case FaultKind::kMessageTypeLoss:
      return "it numbers the engine's messages; loss can aim at a declared message type";
    case FaultKind::kBitRot:
    case FaultKind::kMisdirectedWrite:
      return "a protocol's storage has no replica to mend it from; there is wiped-under-old-name";
    case FaultKind::kWipeAndRejoin:
    case FaultKind::kMembershipChange:
    case FaultKind::kLeadershipTransfer:
    case FaultKind::kSnapshotNow:
    case FaultKind::kReconfiguredRestart:
    case FaultKind::kSlotMove:
    case FaultKind::kMemoryLimit:
    case FaultKind::kUnmountedDisk:
    case FaultKind::kCopiedFolder:
    case FaultKind::kMinorityOutage:
      return "it is of the engine's members and log, which a protocol does not have";
    case FaultKind::kConnectionReset:
      return "its only connections are between nodes; that needs peers 1 and the option "
             "ordered-links";
    case FaultKind::kConnectionStall:
      return "its clients have no connections; on ordered links, reordering stalls a connection";
    case FaultKind::kAppPause:
    case FaultKind::kAppKill:
    case FaultKind::kAppClock:
      return "it strikes an application, which a protocol does not have";
    case FaultKind::kOperatorAction:
      return "a protocol has no actions";
    case FaultKind::kHoldAtRandom:
    case FaultKind::kHoldAt:
      return "it strikes the threads of unmodified programs";
    default:
      return "";
  }
}

bool resets_ordered_links(const FaultAction& action, const Plan& plan) {
  return find_fault(action.fault) == FaultKind::kConnectionReset &&
         parameter_of(action, "peers") != 0 && option_value(plan, "ordered-links") != 0;
}

class ProtocolRules final : public SystemRules {
 public:
  std::string_view name() const override { return "protocol"; }
  Result<> check_runnable(const Plan& plan) const override;
};

Result<> ProtocolRules::check_runnable(const Plan& plan) const {
  if (groups_in(plan) > 1) {
    return Error{ErrorCode::kInvalid,
                 "options.groups: only the engine has groups, a protocol has none"};
  }
  for (std::size_t i = 0; i < plan.faults.size(); ++i) {
    // A plan of version 1 gets this when it is read, and need not tell that it is for a protocol.
    if (plan.faults[i] == swarm_minority_outage()) continue;
    if (resets_ordered_links(plan.faults[i], plan)) continue;
    const std::string why = unsuitable(plan.faults[i], plan.protocol);
    if (why.empty()) continue;
    return Error{ErrorCode::kInvalid, formatted("faults[{}]: {} does not suit a protocol: {}", i,
                                                plan.faults[i].fault, why)};
  }
  return {};
}

}  // namespace

const SystemRules& protocol_rules() {
  static const ProtocolRules rules;
  return rules;
}

bool suits_protocols(const FaultAction& action, const Vocabulary& declared) {
  return unsuitable(action, declared).empty();
}

}  // namespace synchrodb::sim
