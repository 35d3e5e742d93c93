#include "sim/nemesis/admin.h"

#include <algorithm>
#include <utility>

#include "engine/env/sync.h"
#include "engine/server/admin/administrator.h"
#include "sim/base/marks.h"

namespace synchrodb::sim {
namespace {

// Of a change of one member.
NodeId subject_of(const ConfigurationChange& step) {
  if (!step.remove.empty()) return step.remove.front();
  return (step.add_voters.empty() ? step.add_learners : step.add_voters).front();
}

bool is_done_in(const Configuration& members, const ConfigurationChange& step) {
  const NodeId node = subject_of(step);
  if (step.remove.empty())
    return step.add_voters.empty() ? members.contains(node) : members.is_voter(node);
  return std::ranges::count(members.voters, node) + std::ranges::count(members.learners, node) == 0;
}

Violation untrue(const ConfigurationChange& step, NodeId asked, const std::string& what) {
  return violation_at(asked, "operator-command",
                      std::string("was asked to ") + (step.remove.empty() ? "add " : "remove ") +
                          host_of(subject_of(step)) + ", and " + what);
}

}  // namespace

Admin::Admin(const Surroundings& world, Cluster& cluster, NodeId endpoint, bool by_commands)
    : world_(world),
      cluster_(cluster),
      machine_(world, endpoint, "operator"),
      by_commands_(by_commands) {}

Client Admin::make_client(NodeId preferred) {
  ClientOptions options;
  options.preferred = preferred;
  options.retry.call_timeout = seconds(3);
  return machine_.make_client(options, cluster_.ids());
}

bool Admin::already(const ConfigurationChange& step) const {
  const Configuration now = cluster_.configuration(kMetaGroup);
  if (now.joint()) return false;
  const auto voter = [&](NodeId id) { return now.is_voter(id); };
  const auto member = [&](NodeId id) { return now.contains(id); };
  return std::all_of(step.add_voters.begin(), step.add_voters.end(), voter) &&
         std::all_of(step.add_learners.begin(), step.add_learners.end(), member) &&
         std::none_of(step.remove.begin(), step.remove.end(), member);
}

// Others that are under way may take voters away as well.
bool Admin::leaves_enough(const ConfigurationChange& step, std::size_t fewest) const {
  if (step.remove.empty()) return true;
  const std::vector<NodeId> voters = cluster_.configuration(kMetaGroup).voters;
  const auto staying = std::count_if(voters.begin(), voters.end(),
                                     [this](NodeId id) { return !leaving_.contains(id); });
  return static_cast<std::size_t>(staying) + step.add_voters.size() >= fewest;
}

bool Admin::change_step(const ConfigurationChange& step, std::size_t fewest) {
  leaving_.insert(step.remove.begin(), step.remove.end());
  const bool done = ask_until_done(step, fewest);
  // As `synchrodb-cli cluster add` and `remove` do.
  const Instant deadline = machine_.clock.now() + seconds(15);
  while (done && !stopped_ && !cluster_.groups_agree() && machine_.clock.now() < deadline) {
    sleep_until(machine_.fibers, machine_.clock.now() + milliseconds(100));
  }
  for (const NodeId id : step.remove) leaving_.erase(leaving_.find(id));
  return done;
}

bool Admin::ask_once(const ConfigurationChange& step) {
  if (!by_commands_ || step.add_voters.size() + step.add_learners.size() + step.remove.size() > 1) {
    const Outcome outcome = make_client().group(kMetaGroup).change(step);
    SOMETIMES(outcome.kind == Outcome::Kind::kUnknown, "a membership change's outcome was unknown");
    doubts_ = doubts_ || outcome.kind != Outcome::Kind::kOk;
    return outcome.kind == Outcome::Kind::kOk;
  }
  const std::vector<NodeId> voters = cluster_.configuration(kMetaGroup).voters;
  const NodeId asked = voters[machine_.random.below(voters.size())];
  const TrueTime begun = world_.kernel.now();
  const std::uint64_t others = under_way_ > 1 ? 0 : changes_begun_;
  const Before before = look_before(subject_of(step), asked);
  const std::optional<Result<>> answer =
      machine_.call(asked, [step](const ServerParts& parts) -> Result<> {
        Administrator administrator(parts);
        if (!step.remove.empty()) return administrator.remove(step.remove.front());
        const bool learner = step.add_voters.empty();
        const NodeId node = subject_of(step);
        const Result<bool> added =
            administrator.add(node, to_string(rpc_address_of(node)), learner, seconds(8));
        return added ? Result<>() : added.error();
      });
  SOMETIMES(answer && !*answer, "a node refused an operator's change of the members");
  doubts_ = doubts_ || !answer || others != changes_begun_;
  if (doubts_) return answer && *answer;
  if (const std::string what = *answer ? broken_promise(step, asked, before) : ""; !what.empty())
    world_.contradicted(untrue(step, asked, "said so, but " + what));
  if (!*answer && answer->error().message.find("changed nothing") != std::string::npos) {
    judge_failure(step, asked, answer->error().message);
  } else {
    judge_command(step, asked, begun, *answer);
  }
  return answer->ok();
}

Admin::Before Admin::look_before(NodeId node, NodeId asked) {
  const Process* subject = cluster_.find(node);
  const Process* server = cluster_.find(asked);
  return {
      world_.oracles.first().commit_index(),    cluster_.groups(),
      server != nullptr ? server->life() : 0,   subject != nullptr ? subject->life() : 0,
      subject != nullptr && subject->running(), cluster_.configuration(kMetaGroup).is_voter(node)};
}

// Under any fault: all groups have followed, and a new voter has caught up (thesis 4.2.1).
std::string Admin::broken_promise(const ConfigurationChange& step, NodeId asked,
                                  const Before& before) {
  constexpr std::uint64_t kCloseEnough = 64;
  const Process* server = cluster_.find(asked);
  if (server == nullptr || !server->running() || server->life() != before.life_of_asked) return "";
  // With limited copies, a new node gets its share afterwards.
  const bool of_all = !step.remove.empty() || !cluster_.placement().selective;
  for (GroupId id{2}; of_all && id.value <= before.groups; id = id.next()) {
    if (!is_done_in(cluster_.configuration(id), step))
      return "group " + std::to_string(id.value) + " has not followed";
  }
  const Process* node = cluster_.find(subject_of(step));
  if (step.add_voters.empty() || before.voter || node == nullptr || node->life() != before.life ||
      node->running() != before.running)
    return "";
  const Protocol* protocol = node->protocol(kMetaGroup);
  const Index applied = protocol != nullptr ? protocol->status().applied : Index{};
  if (applied && applied.value + kCloseEnough >= before.commit.value) return "";
  return "it has only applied entry " + std::to_string(applied.value);
}

// An entry that was appended after all is committed soon, or never.
void Admin::judge_failure(const ConfigurationChange& step, NodeId asked, const std::string& why) {
  const std::uint64_t begun = changes_begun_;
  machine_.sleep(seconds(1));
  if (!doubts_ && begun == changes_begun_ && already(step))
    world_.contradicted(untrue(step, asked, "did so, but said: " + why));
}

// Of a command beside which no other change can have been under way.
void Admin::judge_command(const ConfigurationChange& step, NodeId asked, TrueTime begun,
                          const Result<>& answer) {
  const bool removes = !step.remove.empty();
  const NodeId node = subject_of(step);
  const auto contradict = [&](const std::string& what) {
    world_.contradicted(untrue(step, asked, what));
  };
  const Process* leader = cluster_.leader(kMetaGroup);
  if (leader == nullptr || world_.calm_since() == kEndOfTime) {
    doubts_ = !answer;
    return;
  }
  const Configuration& members = leader->protocol(kMetaGroup)->configuration();
  const bool done = is_done_in(members, step);
  if (answer) {
    if (!done) contradict("said so, but the leader's members are otherwise");
    return;
  }
  const std::string& why = answer.error().message;
  const bool unchanged = why.find("othing was changed") != std::string::npos;
  doubts_ = !unchanged;
  if (unchanged && done) return contradict("did so, but said: " + why);
  Process* target = cluster_.find(node);
  const bool has_room = why.find("cannot be emptied") == std::string::npos;
  const bool possible = removes ? node != asked && members.voters.size() > 1 && has_room
                                : target != nullptr && target->parts() != nullptr &&
                                      target->options().replica.feature_level == kFeatureLevel;
  if (unchanged && possible && world_.calm_since() < begun + seconds(-5)) {
    contradict("refused in a calm cluster: " + why);
  }
}

bool Admin::ask_until_done(const ConfigurationChange& step, std::size_t fewest) {
  while (!stopped_) {
    if (already(step)) return true;
    if (!leaves_enough(step, fewest)) return false;
    if (ask_once(step)) return true;
    sleep_until(machine_.fibers, machine_.clock.now() + milliseconds(500));
  }
  return false;
}

void Admin::change(std::vector<ConfigurationChange> steps, std::size_t fewest,
                   std::function<void()> done) {
  ++changes_begun_;
  ++under_way_;
  machine_.fibers.spawn("change", [this, steps = std::move(steps), fewest, done = std::move(done)] {
    bool all = true;
    for (const ConfigurationChange& step : steps) all = all && change_step(step, fewest);
    --under_way_;
    if (all && done) done();
  });
}

void Admin::ask(NodeId node, const ConfigurationChange& change, std::function<void()> done) {
  ++changes_begun_;
  ++under_way_;
  machine_.fibers.spawn("ask", [this, node, change, done = std::move(done)] {
    const Outcome outcome = make_client(node).group(kMetaGroup).change(change);
    --under_way_;
    doubts_ = doubts_ || outcome.kind != Outcome::Kind::kOk;
    if (outcome.kind == Outcome::Kind::kOk) done();
  });
}

bool Admin::transfer_by_command(NodeId target) {
  const std::vector<NodeId> voters = cluster_.configuration(kMetaGroup).voters;
  const NodeId asked = voters[machine_.random.below(voters.size())];
  const auto leader = machine_.call(
      asked, [target](const ServerParts& parts) { return Administrator(parts).transfer(target); });
  if (!leader || !*leader) return false;
  if (leader->value() != target) {
    world_.contradicted({"operator-command", "the leadership was to go to " + host_of(target) +
                                                 ", and " + host_of(asked) + " reported " +
                                                 host_of(leader->value())});
  }
  return true;
}

void Admin::transfer(GroupId group, NodeId target) {
  machine_.fibers.spawn("transfer", [this, group, target] {
    const bool done = by_commands_ && group == kMetaGroup
                          ? transfer_by_command(target)
                          : make_client().group(group).transfer(target).kind == Outcome::Kind::kOk;
    if (done) world_.counters.strike(FaultKind::kLeadershipTransfer);
  });
}

}  // namespace synchrodb::sim
