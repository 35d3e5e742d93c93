#include "sim/plugin/operations.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <optional>

#include "sim/plugin/synchrodb_node.h"
#include "sim/swarm/draw.h"

namespace synchrodb::sim {
namespace {

std::optional<RegisterOperation> parse_operation(const PlannedOperation& planned) {
  const auto json = nlohmann::json::parse(planned.json, nullptr, false);
  if (!json.is_object() || !json.contains("f") || !json["f"].is_string()) return std::nullopt;
  for (const auto& [name, value] : json.items()) {
    const bool known = is_among(name, {"key", "value", "expected", "node"});
    if (name != "f" && !(known && value.is_number_integer())) return std::nullopt;
  }
  const auto field = [&](const char* name) { return json.value(name, std::int64_t{0}); };
  const auto function = check::parse_function(json["f"].get<std::string>());
  if (!function || *function > check::Function::kCas || field("key") < 0 ||
      field("key") >= SDB_KEYS)
    return std::nullopt;
  return RegisterOperation{planned.at,
                           planned.client,
                           *function,
                           static_cast<std::uint32_t>(field("key")),
                           field("value"),
                           field("expected"),
                           static_cast<std::uint32_t>(field("node"))};
}

}  // namespace

std::vector<PlannedOperation> draw_register_operations(const Plan& plan) {
  Draw draw(plan.seed, "protocol/operations");
  const std::int64_t mean_us = 1'000'000'000 / plan.workload.milli_rate;
  const std::uint64_t kinds = plan.workload.name == "cas-register" ? 3 : 2;
  std::array<std::size_t, SDB_KEYS> latest{};
  std::vector<PlannedOperation> operations;
  Duration at;
  while (operations.size() < kMaxPlannedOperations) {
    at = at + microseconds(draw.between(0, 2 * mean_us));
    if (at >= plan.time / 10 * 9) break;
    const auto function = static_cast<check::Function>(draw.below(kinds));
    const std::uint64_t key = draw.below(std::min<std::uint64_t>(plan.workload.keys, SDB_KEYS));
    nlohmann::ordered_json json = {{"f", check::name(function)}, {"key", key}};
    if (function == check::Function::kCas) json["expected"] = latest[key];
    if (function != check::Function::kRead) json["value"] = latest[key] = operations.size() + 1;
    json["node"] = draw.below(plan.nodes);
    operations.push_back(
        {at, static_cast<std::uint32_t>(draw.below(plan.workload.clients)), json.dump()});
  }
  return operations;
}

Result<std::vector<RegisterOperation>> read_register_operations(
    const std::vector<PlannedOperation>& planned) {
  std::vector<RegisterOperation> operations;
  for (const PlannedOperation& each : planned) {
    const std::optional<RegisterOperation> operation = parse_operation(each);
    if (!operation) {
      return Error{ErrorCode::kInvalid, "operations[" + std::to_string(operations.size()) +
                                            "].json: needs f (read, write or cas), and may have "
                                            "the integers key (0 to 15), value, expected and node"};
    }
    operations.push_back(*operation);
  }
  return operations;
}

}  // namespace synchrodb::sim
