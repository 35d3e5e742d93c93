// The register operations of a plug-in's plan.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/check/history/history.h"
#include "sim/plan/plan.h"

namespace synchrodb::sim {

// In a plan: {"f":"cas","key":0,"value":5,"expected":3,"node":2}.
struct RegisterOperation {
  Duration at;
  std::uint32_t client = 0;
  check::Function function = check::Function::kRead;
  std::uint32_t key = 0;
  std::int64_t value = 0;
  std::int64_t expected = 0;
  std::uint32_t node = 0;  // the first to ask, modulo the number of nodes
};

// As many as the plan's rate and time allow, from its seed. Each value is written once.
std::vector<PlannedOperation> draw_register_operations(const Plan& plan);

// An error names the operation.
Result<std::vector<RegisterOperation>> read_register_operations(
    const std::vector<PlannedOperation>& planned);

}  // namespace synchrodb::sim
