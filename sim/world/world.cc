#include "sim/world/world.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "engine/wire/codec.h"
#include "sim/base/marks.h"
#include "sim/cluster/cluster_maps.h"
#include "sim/cluster/server_setup.h"
#include "sim/drills/drills.h"
#include "sim/drills/upgraded.h"
#include "sim/liveness/waiting.h"
#include "sim/plan/options.h"
#include "sim/plan/property_table.h"
#include "sim/protocol/envelope.h"
#include "sim/protocol/failure.h"

namespace synchrodb::sim {
namespace {

// Endpoint ids of those who are not nodes; far above the fresh ids that wiped machines come back
// under.
constexpr std::uint64_t kFirstClient = 1'001;
constexpr std::uint64_t kOperator = 1'000;
constexpr std::uint64_t kShardOperator = 999;
constexpr std::uint64_t kBackupOperator = 998;
constexpr std::uint64_t kUpgradeOperator = 997;
constexpr std::uint64_t kDisasterOperator = 996;
constexpr std::uint64_t kTypedClients = 995;
constexpr std::uint64_t kDrillClients = 994;
// One client in so many.
constexpr std::uint32_t kFaithful = 3;
// A run of a broken engine must end too.
constexpr std::uint64_t kMaxEventsPerSecond = 2'000'000;

std::vector<Override> overrides_of(const Plan& plan) {
  std::vector<Override> overrides;
  for (const DrawOverride& o : plan.overrides) {
    overrides.push_back(Override{o.purpose, o.a, o.b, o.counter, o.value});
  }
  return overrides;
}

NetworkOptions network_options(const Plan& plan, bool protocol) {
  NetworkOptions options;
  options.baseline = Nemesis::nature_of_links(plan);
  options.always_encode = plan.encode_messages;
  if (protocol) {
    options.codec = protocol_codec();
    return options;
  }
  options.codec.encode_message = [](const PeerMessage& m) { return encode_frame(m); };
  options.codec.decode_message = [](std::string_view bytes) { return decode_frame(bytes); };
  return options;
}

bool options_differ_from_standard(const Plan& plan) {
  return std::any_of(plan.options.begin(), plan.options.end(), [](const auto& option) {
    return find_option(option.first)->standard != option.second;
  });
}

WorkCosts work_costs(const Plan& plan) {
  return {Duration{option_value(plan, "work-ns-per-byte")},
          Duration{option_value(plan, "work-ns-per-unit")},
          milliseconds(option_value(plan, "long-command-ms")),
          Duration{option_value(plan, "work-ns-per-request")},
          Duration{option_value(plan, "work-ns-per-message")},
          Duration{option_value(plan, "work-ns-per-entry")}};
}

// The leader stalls, then its followers do, and the same may happen once more in the next term.
Duration excused_by_long_commands(const Plan& plan) {
  return work_costs(plan).long_command * 4;
}

RedisClientOptions redis_client_options(const Plan& plan) {
  return {.command_timeout = client_options(plan).retry.call_timeout,
          .redirected = option_value(plan, "follower-mode") != 0,
          .needs_resp3 = plan.workload.name == "streams"};
}

std::vector<NodeId> client_endpoints(const Plan& plan) {
  std::vector<NodeId> ids;
  for (std::uint32_t i = 0; i < plan.workload.clients; ++i) {
    ids.push_back(NodeId{kFirstClient + i});
  }
  return ids;
}

}  // namespace

World::World(const Plan& plan, const RunOptions& options)
    : plan_(plan),
      options_(options),
      streams_(plan.noise_key, overrides_of(plan)),
      kernel_(make_strategy(plan.strategy, streams_.plain())),
      buggify_(plan.buggify),
      network_(kernel_, streams_, counters_, network_options(plan, options.behaviour != nullptr)),
      sockets_(kernel_, network_, streams_, counters_, socket_options(plan)),
      trace_(options.trace, options.trace_lines),
      oracles_(static_cast<std::uint64_t>(option_value(plan, "groups")),
               [this](const Violation& v) { contradicted(v); }),
      surroundings_{kernel_,  network_, streams_,          counters_,       buggify_,
                    oracles_, trace_,   options.behaviour, work_costs(plan)},
      workload_(
          plan.workload,
          Workload::Values{static_cast<std::size_t>(option_value(plan, "value-bytes")),
                           static_cast<std::uint64_t>(option_value(plan, "distinct-values")),
                           static_cast<std::uint64_t>(option_value(plan, "receipt-percent"))},
          [this] { return kernel_.now().ns; }, witnesses()),
      standstill_(oracles_.groups(),
                  StandstillWatch(liveness_budget() / 2 + excused_by_long_commands(plan))),
      random_(streams_.stream("world")) {
  for (const std::string& property : plan_.tolerated) tolerated_[property] = 0;
  kernel_.digest().checkpoint_every(options.checkpoint_every);
  observe_messages();
  surroundings_.calm_since = [this] { return calm_since(); };
  surroundings_.sockets = &sockets_;
  surroundings_.server = server_options(plan_);
  surroundings_.zones = static_cast<std::uint32_t>(option_value(plan_, "zones"));
  surroundings_.contradicted = [this](const Violation& violation) { contradicted(violation); };
  if (!plan_.beyond_budget)
    surroundings_.audited_bytes_per_second = option_value(plan_, "audit-bytes-per-second");
  surroundings_.broken_rule = [this](const Violation& violation) { note_broken_rule(violation); };
  cluster_ = std::make_unique<Cluster>(surroundings_, plan_, Nemesis::nature_of_disks(plan_));
  hire_operators();
  readiness_ = std::make_unique<ReadinessWatch>(*cluster_, network_);
  // A script over one group has its cluster to itself.
  if (option_value(plan_, "typed-ms") > 0 && options.behaviour == nullptr &&
      (options.script == nullptr || oracles_.groups() > 1)) {
    typed_clients_ =
        std::make_unique<TypedClients>(surroundings_, *cluster_, plan_, NodeId{kTypedClients},
                                       liveness_budget() + excused_by_long_commands(plan_));
  }
  const std::vector<NodeId> endpoints = client_endpoints(plan_);
  nemesis_ = std::make_unique<Nemesis>(surroundings_, *cluster_, *admin_, plan_, endpoints);
  if (shard_operator_ != nullptr) {
    nemesis_->move_slots = [this](const FaultAction& move) { shard_operator_->order(move); };
  }
  if (options.script != nullptr) {
    script_ = std::make_unique<ScriptRunner>(surroundings_, *options.script, plan_.nodes);
  }
  for (std::uint32_t i = 0; i < plan_.workload.clients; ++i) {
    ClientOptions client = client_options(plan_);
    // Some stay with their node for better or worse: they are the ones to see a deposed leader.
    if (i % kFaithful == kFaithful - 1) {
      client.preferred = NodeId{streams_.stream("faithful", i).uniform(plan_.nodes) + 1};
    }
    if (script_ != nullptr) {
      script_->add_client(
          std::make_unique<ScriptClient>(surroundings_, client, i, endpoints[i], cluster_->ids()));
    } else {
      clients_.push_back(std::make_unique<ClientFiber>(surroundings_, workload_, client,
                                                       redis_client_options(plan_), i, endpoints[i],
                                                       cluster_->ids()));
    }
  }
  if (options.application) host_application(endpoints);
  conditions_ = std::make_unique<Conditions>(*cluster_, network_, *nemesis_);
  drills_ =
      std::make_unique<Drills>(surroundings_, *cluster_, *nemesis_, plan_, NodeId{kDrillClients});
  nemesis_->on_change = [this] {
    drills_->look();
    conditions_->look(kernel_.now());
    watch_service();
  };
  if (script_ == nullptr) {
    const bool log_leases = node_options(plan_).raft.lease == LeaseKind::kLog;
    service_ = std::make_unique<ServiceWatch>(*cluster_, *conditions_, workload_,
                                              liveness_budget() + excused_by_long_commands(plan_),
                                              log_leases, oracles_.groups());
    nemesis_->on_last = [this](std::uint32_t machine) { end_early(machine); };
  }
  cluster_->on_ids_changed = [this] {
    for (const auto& client : clients_) client->set_nodes(cluster_->ids());
    if (script_ != nullptr) script_->set_nodes(cluster_->ids());
  };
}

World::~World() = default;

void World::hire_operators() {
  admin_ = std::make_unique<Admin>(surroundings_, *cluster_, NodeId{kOperator},
                                   option_value(plan_, "operator-commands") != 0);
  if (oracles_.groups() > 1) {
    shard_operator_ = std::make_unique<ShardOperator>(
        surroundings_, *cluster_, plan_, NodeId{kShardOperator}, [this](std::string what) {
          violate({"wrong-answer", std::move(what)});
        });
  }
  if (options_.behaviour != nullptr) return;
  if (const std::int64_t ms = option_value(plan_, "backup-ms"); ms > 0) {
    backups_ = std::make_unique<BackupDrill>(surroundings_, *cluster_, NodeId{kBackupOperator},
                                             milliseconds(ms));
  }
  if (option_value(plan_, "rolling-restart-ms") > 0) {
    rolling_restart_ =
        std::make_unique<RollingRestart>(surroundings_, *cluster_, NodeId{kUpgradeOperator});
  }
  if (const std::int64_t way = option_value(plan_, "disaster"); way > 0 && !plan_.beyond_budget) {
    disaster_ = std::make_unique<DisasterDrill>(surroundings_, *cluster_, NodeId{kDisasterOperator},
                                                static_cast<DisasterDrill::Way>(way));
  }
}

// Rare paths and long commands disturb every node for as long as the faults last.
TrueTime World::calm_since() const {
  const bool disturbed = !plan_.buggify.empty() || work_costs(plan_).long_command > Duration{};
  if (plan_.beyond_budget || (disturbed && !nemesis_->healed())) return kEndOfTime;
  return std::max(conditions_->calm_since(), disturbed ? healed_at_ : TrueTime{});
}

Workload::Witnesses World::witnesses() {
  const bool one_log = oracles_.groups() == 1;
  return {
      [this](const Outcome& write) {
        oracles_.of(write.group).on_acknowledged(write.term, write.index);
      },
      [this] { return oracles_.last_position(); },
      [this](Index floor, const Outcome& read) { oracles_.on_read(floor, read.group, read.index); },
      [this] { return cluster_->take_clock_errors(); },
      one_log,
      [this] { return is_upgraded(*cluster_); },
      [this](const Violation& v) { contradicted(v); }};
}

// By what the oracle saw.
void World::contradicted(const Violation& violation) {
  const auto tolerated = tolerated_.find(violation.property);
  if (tolerated == tolerated_.end()) return violate(violation);
  ++tolerated->second;
  const char* property = find_property(violation.property)->name.data();
  trace_.record(TraceLine{kernel_.now().ns, -1, "tolerated", property, 0, 0, 0, 0});
}

// The run goes on: harm that follows tells more. The rules take the fault model for granted.
void World::note_broken_rule(Violation violation) {
  if (broken_rule_ || plan_.beyond_budget) return;
  violation.time = kernel_.now();
  if (tolerated_.contains(violation.property)) return contradicted(violation);
  trace_.record(TraceLine{kernel_.now().ns, -1, "rule-broken", "", 0, 0, 0, 0});
  broken_rule_ = std::move(violation);
  before_broken_rule_ = trace_.recent();
}

void World::violate(Violation violation) {
  if (violation_) return;
  trace_.record(TraceLine{kernel_.now().ns, -1, "violation", "", 0, 0, 0, 0});
  const std::string& property = violation.property;
  const bool stuck = property == "liveness" || property == "majority-not-served" ||
                     property == "follower-stands-still";
  // Only of the engine's nodes it is known what they wait for.
  if (stuck && options_.behaviour == nullptr) {
    for (const std::string& line : who_waits(*cluster_, network_, violation.group)) {
      violation.detail += "\n" + line;
    }
  }
  violation.time = kernel_.now();
  violation_ = std::move(violation);
  kernel_.stop();
}

void World::start() {
  counters_[FaultKind::kKnobs].offered = 1;
  if (!plan_.options.empty()) {
    counters_.apply(FaultKind::kKnobs);
    if (options_differ_from_standard(plan_)) counters_.strike(FaultKind::kKnobs);
  }
  cluster_->start_all();
  if (application_ == nullptr) nemesis_->start();
  if (shard_operator_ != nullptr) shard_operator_->start();
  if (typed_clients_ != nullptr) typed_clients_->start();
  if (backups_ != nullptr) backups_->start();
  if (rolling_restart_ != nullptr) {
    rolling_restart_->start(TrueTime{milliseconds(option_value(plan_, "rolling-restart-ms")).ns});
  }
  watch_leadership();
  if (script_ != nullptr) return script_->start();
  drills_->start();
  const auto clients = static_cast<std::int64_t>(plan_.workload.clients);
  const Duration silence = milliseconds(option_value(plan_, "client-silence-ms"));
  Duration interval{1'000'000'000'000 * clients / plan_.workload.milli_rate};
  if (silence > Duration{}) interval = interval / 2;
  const TrueTime from{milliseconds(option_value(plan_, "clients-begin-ms")).ns};
  for (const auto& client : clients_) {
    client->start(interval, silence, from, clients_stop(), static_cast<std::int32_t>(clients));
  }
}

// For the marks alone: situations that no single node can see.
void World::watch_leadership() {
  constexpr Duration kLook = milliseconds(250);
  std::uint32_t leaders = 0;
  std::uint32_t down = 0;
  std::uint32_t paused = 0;
  for (std::uint32_t i = 0; i < cluster_->founders(); ++i) {
    const Process& process = (*cluster_)[i];
    if (process.leads(kMetaGroup)) ++leaders;
    if (!process.running()) ++down;
    if (process.paused()) ++paused;
  }
  looks_without_leader_ = leaders == 0 ? looks_without_leader_ + 1 : 0;
  SOMETIMES(leaders == 2, "two nodes believed that they led");
  SOMETIMES(leaders > 2, "three nodes believed that they led");
  SOMETIMES(looks_without_leader_ > 20, "nobody led for five seconds");
  SOMETIMES(down * 2 > plan_.nodes, "a majority was down at once");
  SOMETIMES(down == plan_.nodes, "all founders were down at once");
  SOMETIMES(paused > 0 && down > 0, "one process was paused while another was down");
  SOMETIMES(network_.in_flight() > 200, "more than 200 packets were under way");
  const Process* leader = cluster_->leader(kMetaGroup);
  if (leader != nullptr) {
    SOMETIMES(leader->paused(), "the leader was paused");
    SOMETIMES(leader->index() >= cluster_->founders(), "a node that had joined led");
    const ProtocolStatus status = leader->protocol(kMetaGroup)->status();
    SOMETIMES(status.last.value > status.commit.value + 10, "ten entries were uncommitted");
    SOMETIMES(leader->protocol(kMetaGroup)->configuration().voters.size() % 2 == 0,
              "the number of voters was even");
    SOMETIMES(leader->protocol(kMetaGroup)->configuration().voters.size() < plan_.nodes,
              "there were fewer voters than founders");
  }
  conditions_->look(kernel_.now());
  watch_service();
  for (GroupId id = kMetaGroup; id.value <= oracles_.groups(); id = id.next()) watch_followers(id);
  watch_states();
  if (!finished_) kernel_.after(kLook, [this] { watch_leadership(); });
}

void World::watch_states() {
  for (std::uint32_t i = 0; i < cluster_->size(); ++i) {
    for (const Replica* replica : (*cluster_)[i].replicas()) {
      Oracle& oracle = oracles_.of(replica->group());
      const ProtocolStatus status = replica->protocol().status();
      if (status.role == Role::kLeader) oracle.on_time_told(i, status.term, replica->told_time());
      if (!replica->mid_command()) oracle.look_at(i, replica->state_machine());
    }
  }
  if (oracles_.groups() == 1) return;
  if (std::optional<std::string> flaw = flawed_cluster_map(*cluster_)) {
    contradicted({"cluster-map", std::move(*flaw)});
  }
}

void World::watch_followers(GroupId group) {
  const Process* leader = cluster_->leader(group);
  if (leader == nullptr) return;
  const ProtocolStatus status = leader->protocol(group)->status();
  std::vector<StandstillWatch::Follower> followers;
  for (const NodeId id : leader->protocol(group)->configuration().members()) {
    const Process* process = cluster_->find(id);
    if (process == nullptr || process == leader || process->protocol(group) == nullptr) continue;
    const std::uint32_t i = process->index();
    followers.push_back(
        {i, id, process->protocol(group)->status().applied,
         std::max({conditions_->well_since(i), conditions_->well_since(leader->index()),
                   conditions_->linked_since(i, leader->index())}),
         process->replica(group)->snapshot_received()});
  }
  if (std::optional<Violation> still = standstill_[group.value - 1].look(
          kernel_.now(), {leader->id(), status.term, status.commit}, followers)) {
    contradicted(in_group(group, oracles_.groups(), std::move(*still)));
  }
}

// While faults last: afterwards watch_liveness() does.
void World::watch_service() {
  if (std::optional<Violation> wrong = readiness_->look(kernel_.now())) contradicted(*wrong);
  if (service_ == nullptr || nemesis_->healed()) return;
  if (std::optional<Violation> outage = service_->look(kernel_.now())) {
    contradicted(*outage);
  }
}

RunResult World::run() {
  RunResult result;
  // Nothing may be torn down within a catch block: fibers unwind by exceptions of their own.
  std::exception_ptr from_outside;
  try {
    play();
    const bool at_rest = !options_.stop_at && application_ == nullptr;
    if (at_rest) std::ranges::for_each(oracles_.all(), &Oracle::finish);
    judge(result);
  } catch (...) {
    from_outside = std::current_exception();
  }
  tear_down(result);
  if (from_outside != nullptr) std::rethrow_exception(from_outside);
  return result;
}

// To the end of the run, however it comes.
void World::play() {
  kernel_.at(TrueTime{}, [this] { start(); });
  kernel_.at(TrueTime{plan_.faulty_time.ns}, [this] {
    if (!last_struck_ && application_ == nullptr) start_healing();
  });
  kernel_.at(clients_stop(), [this] {
    if (!last_struck_ && application_ == nullptr) start_quiet_phase();
  });
  // A patient client may wait for a dead node twice: with its last operation, and at the end.
  const Duration patience = std::max(seconds(30), client_options(plan_).retry.call_timeout * 3);
  // An application has the plan's time for each of its phases, and for the waits between them.
  const std::int64_t phases = application_ != nullptr ? 5 : 1;
  const TrueTime limit = TrueTime{plan_.time.ns * phases} + liveness_budget() +
                         time_to_find_leaders(plan_.nodes) + patience +
                         milliseconds(option_value(plan_, "final-phase-ms")) +
                         (disaster_ != nullptr ? DisasterDrill::kLongest : Duration{});
  const auto max_events =
      kMaxEventsPerSecond * static_cast<std::uint64_t>(limit.ns / 1'000'000'000 + 1);
  start_watching();
  try {
    const RunEnd end = advance(limit, max_events);
    if (!finished_ && !violation_) {
      violate({"liveness", end == RunEnd::kEventLimit ? "the event limit was reached"
                                                      : "the run did not come to rest"});
    }
  } catch (const AssertionFailed& failure) {
    violate({"assertion", failure.describe()});
  } catch (const ProtocolFailure& failure) {
    violate({failure.property, failure.detail, failure.node});
  }
}

Duration World::liveness_budget() const {
  const Duration election = raft_options(plan_).election_timeout;
  return std::max(seconds(10), election * 20);
}

Duration World::time_to_find_leaders(std::uint32_t down) const {
  const ClientOptions client = client_options(plan_);
  const auto attempts = static_cast<std::int64_t>((oracles_.groups() - 1) * down);
  return client.retry.attempt_timeout * client.retry.timeout_growth * attempts;
}

void World::finish() {
  finished_ = true;
  kernel_.stop();
}

const OperationCount& World::count() const {
  return script_ != nullptr ? script_->count() : workload_.count();
}

bool World::clients_idle() const {
  if (script_ != nullptr) return script_->idle();
  return std::all_of(clients_.begin(), clients_.end(),
                     [](const auto& client) { return client->finished(); });
}

// Nothing may be left over: every fiber unwinds, and no destructor finds the world in disorder.
void World::tear_down(RunResult& result) {
  try {
    if (application_ != nullptr) application_->close_all();
    for (std::uint32_t i = 0; i < cluster_->size(); ++i) (*cluster_)[i].crash(false);
    kernel_.shutdown();
  } catch (const AssertionFailed& failure) {
    if (result.verdict != Verdict::kViolation) {
      result.verdict = Verdict::kViolation;
      result.violated = "assertion";
      result.detail = failure.describe();
    }
  }
  if (kernel_.live_fibers() != 0 && result.verdict == Verdict::kOk) {
    result.verdict = Verdict::kViolation;
    result.violated = "leak";
    result.detail = std::to_string(kernel_.live_fibers()) + " fibers outlived the run";
  }
}

}  // namespace synchrodb::sim
