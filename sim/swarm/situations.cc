#include "sim/swarm/situations.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <string>

#include "sim/plan/buggify_sites.h"
#include "sim/plan/options.h"
#include "sim/plan/workload_table.h"
#include "sim/swarm/draw.h"
#include "sim/swarm/shards.h"

namespace synchrodb::sim {
namespace {

// In the order of Situation: of so many runs, so many.
constexpr std::uint64_t kRuns = 48;
constexpr std::array<std::uint64_t, 14> kShares{0, 2, 3, 2, 2, 1, 3, 2, 2, 2, 2, 3, 1, 2};
// Of as many runs, these are taken beforehand.
constexpr std::array kFirstChoices{Situation::kMaintenance, Situation::kMaintenance,
                                   Situation::kLostAnswers, Situation::kLostAnswers,
                                   Situation::kLostAnswers, Situation::kLostAnswers,
                                   Situation::kWrongClock};

// Nothing odd but what the situation itself asks for. Fast failover is the server's default.
void keep_options(const PlanShape& shape, Plan& plan,
                  std::initializer_list<std::string_view> kept) {
  std::erase_if(plan.options, [&](const auto& option) {
    return !shape.options.contains(option.first) && option.first != "fast-failover" &&
           std::find(kept.begin(), kept.end(), option.first) == kept.end();
  });
}

void scene_of_trusted_lease(const PlanShape& shape, std::set<FaultKind>& enabled, Plan& plan) {
  enabled = {FaultKind::kPartitionIsolateLeader, FaultKind::kClockOffset};
  set_unless_fixed(shape, plan, "lease", 1);
  set_unless_fixed(shape, plan, "check-quorum", 0);
  // Moves remove voters, and a lease this long needs pre-vote then: see draw_lease_duration().
  if (asks_for_copies(shape)) set_unless_fixed(shape, plan, "pre-vote", 1);
  if (option_value(plan, "lease") == 1) {
    set_unless_fixed(shape, plan, "lease-duration-ms",
                     option_value(plan, "election-timeout-ms") * 3);
  }
  if (shape.clients == 0) plan.workload.clients = 9;
  trust_leases(plan);
}

void scene_of_sibling_changes(const PlanShape& shape, std::set<FaultKind>& enabled, Plan& plan) {
  enabled = {FaultKind::kPartitionIsolateLeader, FaultKind::kMembershipChange,
             FaultKind::kSnapshotNow};
  set_unless_fixed(shape, plan, "membership", 1);
  set_unless_fixed(shape, plan, "lease", 0);
  if (plan.options["lease"] != 1) plan.options.erase("lease-duration-ms");
}

// Elections as quick, and leases as long, as the protocol allows.
void scene_of_leases(Draw& draw, const PlanShape& shape, Plan& plan) {
  keep_options(shape, plan, {"value-bytes", "distinct-values"});
  set_unless_fixed(shape, plan, "election-timeout-ms", draw.pick<std::int64_t>({200, 400, 800}));
  const std::int64_t election = option_value(plan, "election-timeout-ms");
  set_unless_fixed(shape, plan, "lease", draw.chance(2, 3) ? 2 : 1);
  set_unless_fixed(shape, plan, "lease-duration-ms", election);
  set_unless_fixed(shape, plan, "election-spread-ms", election / draw.pick({2, 5, 20}));
  // Many applications read far more than they write. Then a node that was away is not behind, and
  // can lead at once.
  trust_leases(plan, draw.coin() ? 40 : 1);
  if (draw.chance(1, 3)) plan.buggify["links.partitions-reject"] = 1'000'000;
}

void scene_of_far_behind(Draw& draw, const PlanShape& shape, Plan& plan) {
  keep_options(shape, plan, {"lease", "value-bytes", "membership", "older-nodes"});
  set_unless_fixed(shape, plan, "snapshot-every-bytes",
                   draw.pick<std::int64_t>({256, 1'024, 4'096, 16'384}));
  set_unless_fixed(shape, plan, "snapshot-growth-percent", 0);
  set_unless_fixed(shape, plan, "compaction-tail", draw.pick<std::int64_t>({0, 0, 1, 8}));
  // A snapshot has to be sent before the next one takes its place.
  if (draw.coin() && option_value(plan, "value-bytes") == 0) {
    set_unless_fixed(shape, plan, "snapshot-chunk-bytes", draw.pick<std::int64_t>({256, 1'024}));
  }
  if (draw.chance(1, 3)) {
    set_unless_fixed(shape, plan, "work-ns-per-byte", draw.pick<std::int64_t>({100, 400}));
  }
  // Whoever leads alone writes as much as it has clients.
  if (draw.coin() && shape.clients == 0) {
    plan.workload.clients = static_cast<std::uint32_t>(draw.between(20, 80));
  }
}

// Snapshots only when the play asks for one.
void scene_of_broken_transfer(Draw& draw, const PlanShape& shape, Plan& plan) {
  keep_options(shape, plan, {"lease"});
  set_unless_fixed(shape, plan, "snapshot-every-bytes", std::int64_t{1} << 30);
  set_unless_fixed(shape, plan, "compaction-tail", 0);
  set_unless_fixed(shape, plan, "snapshot-chunk-bytes", draw.pick<std::int64_t>({32, 128}));
  plan.buggify["snapshot.settle-often"] = 500'000;
  plan.buggify["snapshot.small-blocks"] = 500'000;  // the sender keeps the block that it read last
  if (draw.chance(1, 3)) plan.buggify["snapshot.arrives-damaged"] = 200'000;
  if (draw.chance(1, 3)) plan.buggify["snapshot.unreadable"] = 300'000;
  if (draw.coin()) set_unless_fixed(shape, plan, "client-silence-ms", 4'000);
}

void scene_of_small_files(Draw& draw, const PlanShape& shape, Plan& plan) {
  keep_options(
      shape, plan,
      {"lease", "value-bytes", "part-bytes", "max-sessions", "end-in-outage", "older-nodes"});
  set_unless_fixed(shape, plan, "election-timeout-ms", 300);
  set_unless_fixed(shape, plan, "segment-bytes", draw.pick<std::int64_t>({4'096, 16'384, 65'536}));
  set_unless_fixed(shape, plan, "fill-ahead-bytes", draw.pick<std::int64_t>({0, 2'048}));
  set_unless_fixed(shape, plan, "snapshot-every-bytes", draw.doubling(256, 16'384));
  set_unless_fixed(shape, plan, "compaction-tail", draw.pick<std::int64_t>({0, 8}));
  set_unless_fixed(shape, plan, "apply-entries", draw.pick<std::int64_t>({1, 4'096}));
  set_unless_fixed(shape, plan, "snapshot-piece-bytes", draw.pick<std::int64_t>({64, 512, 65'536}));
  set_unless_fixed(shape, plan, "audit-bytes-per-second", 400'000);
  // Sessions are evicted while snapshots are made.
  if (draw.chance(1, 3)) set_unless_fixed(shape, plan, "max-sessions", draw.between(3, 6));
  for (const std::string_view site : buggify_sites()) {
    if (!denies_service(site) && !needs_groups(site) && draw.coin())
      plan.buggify[std::string(site)] = draw.doubling(100'000, 500'000);
  }
}

void scene_of_echoes(Draw& draw, const PlanShape& shape, Plan& plan) {
  keep_options(shape, plan,
               {"lease", "pre-vote", "membership", "part-bytes", "value-bytes", "max-sessions",
                "distinct-values", "snapshot-every-bytes", "compaction-tail"});
  set_unless_fixed(shape, plan, "election-timeout-ms", 300);
  set_unless_fixed(shape, plan, "repeated-writes-wait", draw.between(0, 1));
  set_unless_fixed(shape, plan, "segment-bytes", 16'384);
  set_unless_fixed(shape, plan, "audit-bytes-per-second", 400'000);
  set_unless_fixed(shape, plan, "max-forwarded-elements", 1);
  set_unless_fixed(shape, plan, "client-attempt-ms", draw.pick<std::int64_t>({60, 200}));
  set_unless_fixed(shape, plan, "client-timeout-ms", draw.pick<std::int64_t>({300, 1'000}));
  // A retry is refused while the first copy is in the log, or meets it amid a long command.
  if (draw.coin()) plan.buggify["replica.memory-full"] = draw.doubling(20'000, 200'000);
  if (draw.coin()) plan.buggify["replica.long-commands"] = 400'000;
}

void scene_of_lost_answers(Draw& draw, const PlanShape& shape, Plan& plan) {
  keep_options(shape, plan, {"lease", "value-bytes", "part-bytes", "distinct-values"});
  set_unless_fixed(shape, plan, "election-timeout-ms", 300);
  const auto timeout = draw.pick<std::int64_t>({150, 400, 1'000});
  set_unless_fixed(shape, plan, "client-timeout-ms", timeout);
  set_unless_fixed(shape, plan, "client-attempt-ms", timeout / 2);
  if (shape.workload.empty() && draw.coin()) set_unless_fixed(shape, plan, "typed-ms", 50);
  plan.buggify["requests.answer-lost"] = draw.doubling(10'000, 100'000);
  plan.buggify["requests.turned-away"] = draw.doubling(5'000, 150'000);
  plan.buggify["requests.turned-away-again"] = draw.pick<std::int64_t>({850'000, 950'000, 995'000});
  if (draw.coin()) plan.buggify["replica.memory-full"] = draw.doubling(20'000, 200'000);
}

void scene_of_maintenance(Draw& draw, const PlanShape& shape, Plan& plan) {
  keep_options(shape, plan, {"lease", "membership", "snapshot-every-bytes", "compaction-tail"});
  set_unless_fixed(shape, plan, "election-timeout-ms", draw.pick<std::int64_t>({300, 1'000}));
  set_unless_fixed(shape, plan, "operator-commands", 1);
  set_unless_fixed(shape, plan, "drill-failover-ms", 200);
}

// Elections at a known time, and snapshots only when the play asks for one.
void scene_of_rival_log(const PlanShape& shape, Plan& plan) {
  keep_options(shape, plan, {});
  set_unless_fixed(shape, plan, "election-timeout-ms", 300);
  set_unless_fixed(shape, plan, "election-spread-ms", 30);
  set_unless_fixed(shape, plan, "snapshot-every-bytes", std::int64_t{1} << 30);
  set_unless_fixed(shape, plan, "compaction-tail", 0);
}

void scene_of_paused_mover(const PlanShape& shape, Plan& plan) {
  keep_options(shape, plan, {});
  set_unless_fixed(shape, plan, "election-timeout-ms", 150);
  plan.buggify["mover.slow"] = 250'000;
}

void scene_of_evicted_sessions(Draw& draw, const PlanShape& shape, Plan& plan) {
  keep_options(shape, plan, {"lease"});
  set_unless_fixed(shape, plan, "max-sessions", draw.between(3, 4));
  set_unless_fixed(shape, plan, "client-attempt-ms", 40);
  if (shape.clients == 0) plan.workload.clients = 12;
  // A blocking command has retries of its own.
  if (plan.workload.name == "lists") plan.workload.mix["blocking-pop"] = 20;
}

}  // namespace

void trust_leases(Plan& plan, std::int64_t times) {
  for (const OperationKind& operation : find_workload(plan.workload.name)->operations) {
    if (operation.name.starts_with("lease-")) {
      plan.workload.mix[std::string(operation.name)] = operation.weight * times;
    }
  }
}

void set_unless_fixed(const PlanShape& shape, Plan& plan, const std::string& option,
                      std::int64_t value) {
  if (!shape.options.contains(option)) plan.options[option] = value;
}

Situation draw_situation(std::uint64_t seed, const PlanShape& shape) {
  if (!shape.faults.empty() || shape.beyond_budget) return Situation::kNone;
  const std::uint64_t first = Draw(seed, "situation/server").below(kRuns);
  if (first < kFirstChoices.size()) return kFirstChoices[first];
  // These aim at one narrow window each.
  if (Draw(seed, "situation/rival-log").chance(1, 2 * kRuns)) return Situation::kRivalLog;
  if (Draw(seed, "situation/hung-disk").chance(1, 3 * kRuns)) return Situation::kHungDisk;
  if (Draw(seed, "situation/silent-node").chance(1, 2 * kRuns)) return Situation::kSilentNode;
  if (!asks_for_groups(shape) && Draw(seed, "situation/sessions").chance(1, kRuns)) {
    return Situation::kEvictedSessions;
  }
  if (asks_for_groups(shape) && Draw(seed, "situation/moves").chance(1, 16)) {
    return Situation::kPausedMover;
  }
  std::uint64_t drawn = Draw(seed, "situation").below(kRuns);
  for (std::size_t i = 0; i < kShares.size(); ++i) {
    if (drawn < kShares[i]) return static_cast<Situation>(i);
    drawn -= kShares[i];
  }
  return Situation::kNone;
}

void set_scene(Situation situation, std::uint64_t seed, const PlanShape& shape,
               std::set<FaultKind>& enabled, Plan& plan) {
  Draw draw(seed, "scene");
  if (situation == Situation::kNone) return;
  if (situation == Situation::kTrustedLease) return scene_of_trusted_lease(shape, enabled, plan);
  if (situation == Situation::kSiblingChanges) {
    return scene_of_sibling_changes(shape, enabled, plan);
  }
  enabled.clear();
  // The fewer nodes, the more depends on each.
  const bool small = situation > Situation::kFarLeader && draw.coin();
  if (small && shape.draw_nodes && !asks_for_copies(shape)) plan.nodes = 3;
  switch (situation) {
    case Situation::kLateAnswers:
    case Situation::kHandover:
      return scene_of_leases(draw, shape, plan);
    case Situation::kChangingMajorities:
      if (draw.coin()) return scene_of_leases(draw, shape, plan);
      return keep_options(shape, plan,
                          {"value-bytes", "snapshot-every-bytes", "compaction-tail", "pre-vote"});
    case Situation::kReplacement:
      keep_options(shape, plan, {"lease", "value-bytes", "snapshot-every-bytes"});
      return set_unless_fixed(shape, plan, "membership", 0);
    case Situation::kFarBehind:
      return scene_of_far_behind(draw, shape, plan);
    case Situation::kBrokenTransfer:
      return scene_of_broken_transfer(draw, shape, plan);
    case Situation::kCrashLoop:
    case Situation::kRottingDisk:
      return scene_of_small_files(draw, shape, plan);
    case Situation::kEchoes:
      return scene_of_echoes(draw, shape, plan);
    case Situation::kLongPartition:
      keep_options(shape, plan, {"lease"});
      // Subscribers are sent away from a node that has been cut off for long.
      if (draw.coin()) set_unless_fixed(shape, plan, "drill-pubsub-ms", 1'000);
      return;
    case Situation::kWrongClock:
      keep_options(shape, plan, {"lease"});
      return set_unless_fixed(shape, plan, "election-timeout-ms", 300);
    case Situation::kLostAnswers:
      return scene_of_lost_answers(draw, shape, plan);
    case Situation::kMaintenance:
      return scene_of_maintenance(draw, shape, plan);
    case Situation::kRivalLog:
      return scene_of_rival_log(shape, plan);
    case Situation::kPausedMover:
      return scene_of_paused_mover(shape, plan);
    case Situation::kEvictedSessions:
      return scene_of_evicted_sessions(draw, shape, plan);
    case Situation::kHungDisk:
      keep_options(shape, plan, {"lease"});
      return set_unless_fixed(shape, plan, "max-uncommitted-bytes", 4'096);
    case Situation::kSilentNode:
      keep_options(shape, plan, {"lease"});
      if (shape.workload.empty()) set_unless_fixed(shape, plan, "typed-ms", 100);
      return;
    default:
      return keep_options(shape, plan, {"lease"});
  }
}

}  // namespace synchrodb::sim
