// Selects nodes and needed groups for the findings. Private to this folder.
#pragma once

#include <cstdint>
#include <set>

#include "engine/health/cluster_health.h"
#include "engine/health/phrases.h"

namespace synchrodb {

struct HealthEvidence {
  const Survey& survey;
  const HealthReport& report;

  template <class Predicate>
  phrases::Ids nodes_where(Predicate holds) const {
    phrases::Ids ids;
    for (const auto& [id, node] : survey.nodes) {
      if (holds(node)) ids.push_back(id.value);
    }
    return ids;
  }
  phrases::Ids nodes_with(Survey::Contact contact) const {
    return nodes_where([contact](const Survey::Node& node) { return node.contact == contact; });
  }
  template <class Predicate>
  phrases::Ids groups_where(Predicate holds) const {
    phrases::Ids ids;
    for (const GroupHealth& group : report.groups) {
      if (group.needed && holds(group)) ids.push_back(group.id.value);
    }
    return ids;
  }
  const NodeCondition& condition(std::uint64_t node) const {
    return survey.nodes.at(NodeId{node}).condition;
  }
  const GroupHealth& group(std::uint64_t id) const { return report.groups[id - 1]; }
  // The voters of these groups that do not work, and may yet return.
  phrases::Ids absent_voters(const phrases::Ids& groups) const {
    std::set<std::uint64_t> absent;
    for (const std::uint64_t id : groups) {
      for (const NodeId node : group(id).members.members()) {
        if (group(id).members.is_voter(node) && !contains(group(id).working, node) &&
            !contains(survey.expelled, node))
          absent.insert(node.value);
      }
    }
    return {absent.begin(), absent.end()};
  }
};

}  // namespace synchrodb
