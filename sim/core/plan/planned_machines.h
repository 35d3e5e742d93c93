// The rules for the machines that a plan lists besides its nodes.
#pragma once

#include <string>

#include "sim/core/plan/plan.h"

namespace synchrodb::sim {

Result<> check_machines(const Plan& plan);
// Refuses an action that would have to strike one of Plan::machines, and cannot.
Result<> check_aim_at_machines(const std::string& field, const FaultAction& action,
                               const Plan& plan);

}  // namespace synchrodb::sim
