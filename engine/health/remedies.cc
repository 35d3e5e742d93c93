#include "engine/health/remedies.h"

#include <algorithm>
#include <set>
#include <vector>

namespace synchrodb {
namespace {

// Whether the group would have a quorum again if all of its voters that can return did.
bool can_revive(const HealthEvidence& all, const GroupHealth& group) {
  const phrases::Ids absent = all.absent_voters({group.id.value});
  std::vector<NodeId> voters = group.working;
  for (const std::uint64_t node : absent) voters.push_back(NodeId{node});
  return !absent.empty() && suffice_for(group.members, voters);
}

// A recovery asks every member for its copy, so it must be told of each one that cannot answer,
// whichever groups that node votes in.
std::set<std::uint64_t> nodes_to_declare_stopped(const HealthEvidence& all,
                                                 const GroupHealth& group) {
  std::set<std::uint64_t> stopped;
  for (const phrases::Ids& nodes :
       {all.nodes_with(Survey::Contact::kSilent), all.nodes_with(Survey::Contact::kKeptOut),
        all.absent_voters({group.id.value})})
    stopped.insert(nodes.begin(), nodes.end());
  // A group is founded empty only if the command names the nodes that had it.
  if (stopped.empty() && !group.has_copy) {
    for (const NodeId node : all.survey.expelled) stopped.insert(node.value);
  }
  return stopped;
}

std::string recovery_of(const HealthEvidence& all, const GroupHealth& group) {
  if (group.id == kMetaGroup) return "see `synchrodb-server recover --help`";
  if (all.group(kMetaGroup.value).state != GroupHealth::State::kServing)
    return "ask again for the command once group 1 serves";
  std::string stopped;
  for (const std::uint64_t node : nodes_to_declare_stopped(all, group))
    stopped += (stopped.empty() ? " --stopped " : ",") + std::to_string(node);
  return "`cluster recover-group " + std::to_string(group.id.value) + stopped +
         (group.has_copy ? "" : " --empty") + " --dry-run`, then with --i-accept-data-loss" +
         (stopped.empty() ? "" : ". The nodes that it names must be stopped, and can never return");
}

bool is_plain_in_shell(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view("-_.,:").contains(c);
}

}  // namespace

std::string advice_for_stranger(const HealthEvidence& all) {
  if (all.survey.own_rpc.empty()) return "ask a member. This node is kept out: its log says why";
  return "ask a member, or make this node one: `cluster add " +
         std::to_string(all.survey.self.value) + " " + all.survey.own_rpc + "` at a member";
}

std::string advice_for_lost_groups(const HealthEvidence& all, const phrases::Ids& groups) {
  const auto is_beyond_revival = [&](std::uint64_t id) { return !can_revive(all, all.group(id)); };
  // No other group can be recovered before group 1.
  const auto hopeless = groups.front() == kMetaGroup.value && !is_beyond_revival(groups.front())
                            ? groups.end()
                            : std::ranges::find_if(groups, is_beyond_revival);
  const std::uint64_t first = hopeless != groups.end() ? *hopeless : groups.front();
  const std::string opening =
      hopeless != groups.end()
          ? "too few voters of group " + std::to_string(first) + " can return, so"
          : "start " + phrases::named("node", all.absent_voters(groups)) +
                ". If that is impossible,";
  return opening + " accept lost writes: " + recovery_of(all, all.group(first)) +
         (groups.size() > 1 && first != kMetaGroup.value ? ". Then ask again" : "");
}

std::string advice_to_remove(const HealthEvidence& all, std::uint64_t node,
                             std::string_view condition) {
  // A group that does not serve may need the very copy that a removal gives up.
  if (all.report.unavailable_groups > 0) return "";
  const std::string& obstacle = all.survey.nodes.at(NodeId{node}).irremovable;
  const std::string opening = ". " + std::string(condition);
  if (obstacle.empty()) return opening + ": `cluster remove " + std::to_string(node) + "`";
  return opening + ", add a node before you remove it: " + phrases::shortened(obstacle);
}

std::string advice_for_ignored_options(const HealthEvidence& all, const phrases::Ids& nodes) {
  const auto& service = all.condition(nodes.front()).service;
  std::string steps;
  if (service && service->wanted_copies > 0)
    steps = "`cluster copies " + std::to_string(service->wanted_copies) + "`";
  if (service && service->wanted_groups > 1) {
    steps += std::string(steps.empty() ? "" : " and ") + "`cluster split " +
             std::to_string(service->wanted_groups) + "`";
  }
  return "mend the cause, then " +
         (steps.empty() ? "split the cluster and limit its copies" : "run " + steps) +
         ". Or drop the options at " + phrases::named("node", nodes);
}

std::string command_to_set(const std::string& option, const std::string& value) {
  constexpr std::size_t kLongest = 100;
  const auto is_quotable = [](char c) { return c >= ' ' && c <= '~' && c != '\'' && c != '`'; };
  if (option.size() + value.size() > kLongest || !std::ranges::all_of(option, is_plain_in_shell) ||
      !std::ranges::all_of(value, is_quotable))
    return "";
  const bool plain = !value.empty() && std::ranges::all_of(value, is_plain_in_shell);
  return "`CONFIG SET " + option + " " + (plain ? value : "'" + value + "'") + "`";
}

}  // namespace synchrodb
