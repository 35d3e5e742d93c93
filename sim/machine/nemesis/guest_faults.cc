// Which of the machines that a plan lists besides its nodes a fault strikes.
#include <algorithm>

#include "sim/machine/nemesis/nemesis.h"

namespace synchrodb::sim {
namespace {

bool is_aimed_at_all(const FaultAction& action) {
  return action.nodes.empty() && is_among(action.target, {"", "all"});
}

// In a test without nodes, a fault that names nobody strikes what is most like one.
std::vector<std::uint32_t> in_place_of_nodes(const Plan& plan) {
  for (const char* role : {"machine", "service", "process"}) {
    std::vector<std::uint32_t> guests;
    for (std::uint32_t i = 0; i < plan.machines.size(); ++i) {
      if (plan.machines[i].role == role) guests.push_back(i);
    }
    if (!guests.empty()) return guests;
  }
  return {};
}

}  // namespace

bool Nemesis::is_aimed_at_guests(const FaultAction& action) const {
  return plan_.nodes == 0 || !machines_called(plan_, action.target).empty();
}

std::vector<std::uint32_t> Nemesis::guests_of(const FaultAction& action, FaultKind kind) {
  const bool is_of_links = is_among(std::string(spec_of(kind).family), {"network", "connection"});
  if (is_of_links && is_aimed_at_all(action)) {
    return action.fault.starts_with("partition-") && kind != FaultKind::kPartitionIsolateOne
               ? std::vector<std::uint32_t>{}
               : serving_guests_;
  }
  if (!is_aimed_at_guests(action)) return {};
  std::vector<std::uint32_t> guests = machines_called(plan_, action.target);
  if (guests.empty()) guests = in_place_of_nodes(plan_);
  if (guests.size() <= 1 || is_aimed_at_all(action)) return guests;
  random_.shuffle(guests);
  guests.resize(action.target == "majority"   ? guests.size() / 2 + 1
                : action.target == "minority" ? (guests.size() - 1) / 2
                                              : 1);
  std::ranges::sort(guests);
  return guests;
}

std::vector<NodeId> Nemesis::ids_of_guests(const std::vector<std::uint32_t>& guests) const {
  std::vector<NodeId> ids;
  ids.reserve(guests.size());
  for (const std::uint32_t guest : guests) ids.push_back(clients_[guest]);
  return ids;
}

// Clients reach both sides of a partition of nodes, as in Jepsen. Where other machines serve too,
// a partition that names nobody runs through all of them.
std::vector<NodeId> Nemesis::sides_of(const Active& active) const {
  std::vector<NodeId> ids = machines_.ids();
  const FaultAction& action = *active.action;
  if (!is_aimed_at_guests(action) && (serving_guests_.empty() || !is_aimed_at_all(action)))
    return ids;
  for (std::uint32_t i = 0; i < plan_.machines.size(); ++i) {
    if (plan_.machines[i].role != "operator") ids.push_back(clients_[i]);
  }
  return ids;
}

}  // namespace synchrodb::sim
