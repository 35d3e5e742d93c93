#include "engine/health/setup_checks.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "engine/health/remedies.h"

namespace synchrodb {
namespace {

// The nodes that have each value of one option.
using NodesByValue = std::map<std::string, phrases::Ids>;

std::map<std::string, NodesByValue> options_that_differ(const Survey& survey) {
  std::map<std::string, NodesByValue> options;
  for (const auto& [id, node] : survey.nodes) {
    if (!node.condition.service) continue;
    for (const auto& [name, value] : node.condition.service->options)
      options[name][value].push_back(id.value);
  }
  std::erase_if(options, [](const auto& option) { return option.second.size() < 2; });
  return options;
}

struct Disagreement {
  std::optional<std::string> usual = {};  // the value of more than half of the nodes
  phrases::Ids odd = {};                  // the nodes with another; without a usual value, all
};

Disagreement disagreement_in(const NodesByValue& values) {
  std::size_t total = 0;
  for (const auto& [value, nodes] : values) total += nodes.size();
  Disagreement found;
  for (const auto& [value, nodes] : values) {
    if (nodes.size() * 2 > total) {
      found.usual = value;
    } else {
      found.odd.insert(found.odd.end(), nodes.begin(), nodes.end());
    }
  }
  std::ranges::sort(found.odd);
  return found;
}

bool clocks_agree(const Survey::ClockOffset& one, const Survey::ClockOffset& other) {
  return one.least - other.most <= kWrongClock && other.least - one.most <= kWrongClock;
}

// For example "3600.0 s ahead of".
std::string distance_from_others(const Survey& survey, NodeId node) {
  std::vector<Duration> others;
  for (const auto& [id, other] : survey.nodes) {
    if (id != node && other.clock) others.push_back(other.clock->least);
  }
  std::ranges::sort(others);
  const Duration ahead = survey.nodes.at(node).clock->least - others[others.size() / 2];
  const std::int64_t tenths = (std::max(ahead.ns, -ahead.ns) + 50'000'000) / 100'000'000;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) +
         (ahead.ns < 0 ? " s behind" : " s ahead of");
}

// It judges the voters that the group is to have, so a move that spreads them ends the finding.
std::string zone_that_stops(const Survey& survey, const GroupHealth& group) {
  std::map<std::string, std::size_t> copies;
  for (const NodeId voter : group.goal) {
    const auto node = survey.nodes.find(voter);
    if (node != survey.nodes.end()) ++copies[node->second.condition.labels.zone];
  }
  const std::size_t quorum = group.members.quorums.election_and_commit(group.goal.size());
  for (const auto& [zone, count] : copies) {
    if (!zone.empty() && count > 1 && group.goal.size() - count < quorum) return zone;
  }
  return "";
}

}  // namespace

std::optional<Finding> check_differing_options(const HealthEvidence& all) {
  const std::map<std::string, NodesByValue> options = options_that_differ(all.survey);
  if (options.empty()) return std::nullopt;
  std::set<std::uint64_t> nodes;
  std::string names;
  for (const auto& [name, values] : options) {
    const Disagreement one = disagreement_in(values);
    nodes.insert(one.odd.begin(), one.odd.end());
    names += (names.empty() ? "" : ", ") + name;
  }
  const auto& [name, values] = *options.begin();
  const Disagreement first = disagreement_in(values);
  std::string text = "what clients get depends on their node: " + phrases::shortened(names) +
                     (options.size() == 1 ? " differs at " : " differ at ") +
                     phrases::named("node", {nodes.begin(), nodes.end()});
  std::string advice = "give all nodes the same in their configuration";
  // The fingerprint of a password is never shown.
  const std::string command =
      first.usual && name != kPasswordOption ? command_to_set(name, *first.usual) : "";
  if (!command.empty())
    advice += ". To match the others now: " + command + " at " + phrases::named("node", first.odd);
  return Finding{"", std::move(text), std::move(advice), {nodes.begin(), nodes.end()}};
}

std::optional<Finding> check_client_limits(const HealthEvidence& all) {
  constexpr std::uint64_t kHighestLimit = 1'000'000;
  const phrases::Ids ids = all.nodes_where([](const Survey::Node& node) {
    const auto& own = node.condition.service;
    return own && own->max_clients > 0 &&
           static_cast<double>(own->clients) * 100 >=
               static_cast<double>(own->max_clients) * kNearlyFullPercent;
  });
  if (ids.empty()) return std::nullopt;
  const NodeCondition::Service& first = *all.condition(ids.front()).service;
  const std::string node = phrases::named("node", {ids.front()});
  const bool refuses = first.clients >= first.max_clients;
  std::string text = phrases::named("node", ids, "uses", "use") + " " +
                     std::to_string(kNearlyFullPercent) + " % of maxclients or more: " + node +
                     " has " + std::to_string(first.clients) + " of " +
                     std::to_string(first.max_clients) + (refuses ? ", and refuses others" : "");
  std::string advice = "close idle connections, or raise maxclients and the limit of open files";
  // A node that refuses clients would also refuse the one that brings the command.
  if (!refuses && first.max_clients < kHighestLimit) {
    const std::uint64_t raised = std::min(first.max_clients * 2, kHighestLimit);
    advice += ". For now: " + command_to_set("maxclients", std::to_string(raised)) + " at " + node;
  }
  return Finding{"", std::move(text), std::move(advice), ids};
}

// No clock is trusted more than another: a clock is wrong unless most agree with it.
std::optional<Finding> check_clock_offsets(const HealthEvidence& all) {
  const std::size_t known =
      all.nodes_where([](const Survey::Node& node) { return node.clock.has_value(); }).size();
  const phrases::Ids ids = all.nodes_where([&](const Survey::Node& node) {
    const auto agrees = [&](const Survey::Node& other) {
      return other.clock && clocks_agree(*node.clock, *other.clock);
    };
    return node.clock && all.nodes_where(agrees).size() * 2 <= known;
  });
  if (ids.empty()) return std::nullopt;
  const std::string distance = distance_from_others(all.survey, NodeId{ids.front()});
  std::string text = ids.size() == 1 ? "" : phrases::named("node", ids) + " disagree with most: ";
  text += "the clock of " + phrases::named("node", {ids.front()}) + " is " + distance;
  return Finding{"", text + " the others", "synchronise the machines' clocks with chrony or ntpd",
                 ids};
}

std::optional<Finding> check_shared_zones(const HealthEvidence& all) {
  if (!only_zone(all).empty()) return std::nullopt;
  const phrases::Ids groups = all.groups_where(
      [&](const GroupHealth& group) { return !zone_that_stops(all.survey, group).empty(); });
  if (groups.empty()) return std::nullopt;
  const std::string zone = zone_that_stops(all.survey, all.group(groups.front()));
  return Finding{"",
                 phrases::named("group", groups, "has", "have") +
                     " copies that share a zone: the loss of zone " + phrases::shortened(zone, 40) +
                     " would stop group " + std::to_string(groups.front()),
                 "add or bring back nodes in other zones. It takes three zones to outlast one",
                 {},
                 groups};
}

std::string only_zone(const HealthEvidence& all) {
  std::set<std::string> zones;
  for (const auto& [id, node] : all.survey.nodes) {
    const std::string& zone = node.condition.labels.zone;
    if (node.contact == Survey::Contact::kAnswers || !zone.empty()) zones.insert(zone);
  }
  return zones.size() == 1 ? *zones.begin() : "";
}

}  // namespace synchrodb
