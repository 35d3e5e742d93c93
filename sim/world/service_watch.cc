#include "sim/world/service_watch.h"

#include <algorithm>
#include <array>

namespace synchrodb::sim {
namespace {

constexpr std::array<std::pair<Service, const char*>, 3> kServices{{
    {Service::kWrite, "write"},
    {Service::kRead, "read"},
    {Service::kLeaseRead, "lease read"},
}};

std::string names_of(const std::vector<NodeId>& nodes) {
  std::string names;
  for (const NodeId node : nodes) {
    if (!names.empty()) names += node == nodes.back() ? " and " : ", ";
    names += "n" + std::to_string(node.value);
  }
  return names;
}

}  // namespace

ServiceWatch::ServiceWatch(Cluster& cluster, const Conditions& conditions, const Workload& workload,
                           Duration patience, bool log_leases)
    : cluster_(cluster),
      conditions_(conditions),
      workload_(workload),
      patience_(patience),
      log_leases_(log_leases) {}

std::optional<std::string> ServiceWatch::look(TrueTime now) {
  for (const auto& [service, name] : kServices) {
    const std::optional<std::int64_t> asked = workload_.demand(service).unanswered_since();
    if (!asked || now.ns - std::max(*asked, told_.ns) < patience_.ns) continue;
    const TrueTime before{now.ns - patience_.ns};
    const std::vector<NodeId> majority = majority_since(before);
    if (majority.empty() || (log_leases_ && handed_over_since(before))) return std::nullopt;
    told_ = now;
    return "no " + std::string(name) + " was served for " +
           std::to_string((now.ns - *asked) / 1'000'000) + " ms, although " + names_of(majority) +
           ", a majority, run undisturbed and reach each other";
  }
  return std::nullopt;
}

bool ServiceWatch::handed_over_since(TrueTime time) const {
  for (std::uint32_t i = 0; i < cluster_.size(); ++i) {
    if (cluster_[i].handed_over() > time) return true;
  }
  return false;
}

std::vector<NodeId> ServiceWatch::majority_since(TrueTime before) const {
  for (std::uint32_t i = 0; i < cluster_.size(); ++i) {
    const Configuration& members = conditions_.configuration(i);
    if (conditions_.well_since(i) > before || members.joint()) continue;
    if (!members.is_voter(cluster_[i].id())) continue;
    std::vector<std::uint32_t> chosen{i};
    if (!extend(chosen, i + 1, before)) continue;
    std::vector<NodeId> majority;
    for (const std::uint32_t machine : chosen) majority.push_back(cluster_[machine].id());
    return majority;
  }
  return {};
}

// Adds machines from `next` on until the chosen ones are a majority of their configuration.
bool ServiceWatch::extend(std::vector<std::uint32_t>& chosen, std::uint32_t next,
                          TrueTime before) const {
  const Configuration& members = conditions_.configuration(chosen.front());
  if (chosen.size() * 2 > members.voters.size()) return true;
  for (std::uint32_t i = next; i < cluster_.size(); ++i) {
    const bool fits = conditions_.well_since(i) <= before && members.is_voter(cluster_[i].id()) &&
                      conditions_.configuration(i) == members &&
                      std::all_of(chosen.begin(), chosen.end(), [&](std::uint32_t other) {
                        return conditions_.linked_since(i, other) <= before;
                      });
    if (!fits) continue;
    chosen.push_back(i);
    if (extend(chosen, i + 1, before)) return true;
    chosen.pop_back();
  }
  return false;
}

}  // namespace synchrodb::sim
