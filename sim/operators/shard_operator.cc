#include "sim/operators/shard_operator.h"

#include <algorithm>
#include <utility>

#include "engine/keyspace/databases.h"
#include "engine/placement/shard_operation.h"
#include "engine/server/admin/administrator.h"
#include "sim/base/marks.h"
#include "sim/operators/backup_drill.h"
#include "sim/plan/options.h"

namespace synchrodb::sim {
namespace {

// Workloads use those below.
constexpr std::uint8_t kFirstOwnDatabase = 4;

}  // namespace

ShardOperator::ShardOperator(const WorkloadContext& context)
    : world_(context.store.surroundings()),
      cluster_(context.store.cluster()),
      plan_(context.plan),
      judge_(context.world),
      machine_(world_, context.endpoint, "shard-operator") {
  context.store.nemesis().move_slots = [this](const FaultAction& move) { order(move); };
}

std::optional<Violation> ShardOperator::pending() const {
  if (fibers_at_work_ == 0) return std::nullopt;
  return Violation{"liveness", "the operator was not answered"};
}

void ShardOperator::setup() {
  spawn("moves", &ShardOperator::found_and_move);
  if (option_value(plan_, "flush-ms") > 0) spawn("flushes", &ShardOperator::fill_and_flush);
  if (option_value(plan_, "copies") == 0) return;
  if (option_value(plan_, "drain-ms") > 0) spawn("drains", &ShardOperator::drain_nodes);
  if (option_value(plan_, "reshape-ms") > 0) spawn("reshapes", &ShardOperator::reshape);
}

void ShardOperator::spawn(const char* name, void (ShardOperator::*work)(Client&)) {
  ++fibers_at_work_;
  machine_.fibers.spawn(name, [this, work] {
    Client client = machine_.make_client({}, cluster_.ids());
    (this->*work)(client);
    --fibers_at_work_;
  });
}

// A long pause ends with the run.
void ShardOperator::pause(Duration mean) {
  const Instant until = machine_.clock.now() + machine_.random.between(mean / 2, mean * 3 / 2);
  while (!stopped_ && machine_.clock.now() < until) {
    sleep_until(machine_.fibers, std::min(until, machine_.clock.now() + milliseconds(500)));
  }
}

void ShardOperator::found_and_move(Client& client) {
  // The limit on copies founds the last group.
  const bool limits = option_value(plan_, "copies") > 0;
  const std::uint64_t groups = world_.oracles.groups() - (limits ? 1 : 0);
  if (option_value(plan_, "founded-split") != 0) await_founding();
  pause(milliseconds(option_value(plan_, "split-after-ms")));
  const auto split = [&](std::uint64_t count) {
    for (; !stopped_ && cluster_.groups() < count; pause(milliseconds(100)))
      ask(client, {count, cluster_.configuration(kMetaGroup).voters, spread_evenly({}, count)});
  };
  if (groups > 2 && option_value(plan_, "split-twice") != 0) {
    split(groups - 1);
    pause(seconds(1));
  }
  split(groups);
  for (; limits && !stopped_ && !cluster_.placement().selective; pause(milliseconds(100)))
    placement_.limit_copies();
  const Duration mean = milliseconds(option_value(plan_, "slot-move-ms"));
  for (pause(mean); !stopped_ && mean > Duration{}; pause(mean)) {
    world_.counters.offer(FaultKind::kSlotMove);
    ask_to_move(client, draw_move());
  }
}

void ShardOperator::drain_nodes(Client&) {
  const Duration mean = milliseconds(option_value(plan_, "drain-ms"));
  for (pause(mean); !stopped_; pause(mean)) placement_.drain_or_undo();
}

void ShardOperator::reshape(Client&) {
  const Duration mean = milliseconds(option_value(plan_, "reshape-ms"));
  for (pause(mean); !stopped_; pause(mean)) {
    if (cluster_.placement().selective) placement_.reshape();
  }
}

// The first leader founds the groups once it has heard from every member. Faults may keep it from
// that.
void ShardOperator::await_founding() {
  const Duration timeout = seconds(2) + raft_options(plan_).election_timeout * 6;
  while (!stopped_ && cluster_.groups() == 1 && world_.kernel.now().ns < timeout.ns)
    pause(milliseconds(50));
  const bool calm = world_.calm_since() < TrueTime{milliseconds(500).ns};
  if (stopped_ || cluster_.groups() > 1 || !calm || option_value(plan_, "older-nodes") > 0) return;
  world_.contradicted({"operator-command", "the servers' option `groups` has founded no group"});
}

// As `synchrodb-cli cluster move-slots`, and now and then `cancel-moves` behind it.
bool ShardOperator::move_by_command(const Assignment& move) {
  const bool cancels = machine_.random.chance(1, 10);
  const auto command = [move, cancels](const ServerParts& parts) {
    Administrator administrator(parts);
    const bool planned = administrator.plan_shards({.moves = {move}}, false).ok();
    const bool cancelled = planned && cancels && administrator.cancel_moves().ok();
    SOMETIMES(cancelled, "an operator cancelled the moves");
    return planned;
  };
  const std::vector<NodeId> voters = cluster_.configuration(kMetaGroup).voters;
  const NodeId asked = voters[machine_.random.below(voters.size())];
  return machine_.call(asked, command, machine_.clock.now() + seconds(5)).value_or(false);
}

void ShardOperator::order(const FaultAction& move) {
  world_.counters.offer(FaultKind::kSlotMove);
  orders_.push_back(&move);
  if (orders_.size() == 1) spawn("ordered moves", &ShardOperator::carry_out_orders);
}

void ShardOperator::carry_out_orders(Client& client) {
  while (!stopped_ && cluster_.groups() < world_.oracles.groups()) pause(milliseconds(100));
  for (; !stopped_ && !orders_.empty(); orders_.pop_front()) {
    Assignment move = move_of(*orders_.front());
    const Placement& placement = cluster_.placement();
    move.target = std::clamp(move.target, placement.first_data_group(),
                             placement.last_data_group(world_.oracles.groups()));
    while (!stopped_ && !ask_to_move(client, move)) pause(milliseconds(20));
  }
}

bool ShardOperator::ask(Client& client, const ShardPlan& wanted) {
  client.set_nodes(cluster_.ids());
  const Outcome outcome =
      client.run_operation(kMetaGroup, shard_command(shard_ops::Plan{}, wanted.encode()));
  return outcome.kind == Outcome::Kind::kOk && !outcome.reply.is_error();
}

bool ShardOperator::ask_to_move(Client& client, const Assignment& move) {
  const Process* leader = cluster_.leader(kMetaGroup);
  const bool all_there = leader != nullptr &&
                         leader->slot_map().owner(move.slots.first) == move.target &&
                         leader->slot_map().owned_from(move.slots.first).contains(move.slots.last);
  const bool by_command = option_value(plan_, "operator-commands") != 0;
  if (!(by_command ? move_by_command(move) : ask(client, {0, {}, {move}}))) return false;
  world_.counters.apply(FaultKind::kSlotMove);
  if (!all_there) world_.counters.strike(FaultKind::kSlotMove);
  return true;
}

Assignment ShardOperator::move_of(const FaultAction& order) {
  Assignment move = draw_move();
  const auto given = [&](const char* name, std::int64_t least, std::uint64_t drawn) {
    const std::int64_t value = parameter_of(order, name);
    return value >= least ? static_cast<std::uint64_t>(value) : drawn;
  };
  const std::uint64_t first = given("first-slot", 0, move.slots.first);
  const std::uint64_t end =
      std::min<std::uint64_t>(first + given("slots", 1, move.slots.size()), kHashSlots);
  return {{static_cast<std::uint16_t>(first), static_cast<std::uint16_t>(end - 1)},
          GroupId{given("group", 1, move.target.value)}};
}

// Up to a tenth of the slots. A workload has few keys: most moves begin at one of them.
Assignment ShardOperator::draw_move() {
  const auto anywhere = static_cast<std::uint16_t>(machine_.random.below(kHashSlots));
  const std::uint16_t first =
      machine_.random.chance(3, 4) ? slot_of_some_key().value_or(anywhere) : anywhere;
  const std::uint64_t more =
      machine_.random.below(machine_.random.chance(1, 4) ? kHashSlots / 10 : 8);
  const auto last =
      static_cast<std::uint16_t>(std::min<std::uint64_t>(first + more, kHashSlots - 1));
  const GroupId lowest = cluster_.placement().first_data_group();
  const GroupId highest = cluster_.placement().last_data_group(world_.oracles.groups());
  return {{first, last},
          GroupId{lowest.value + machine_.random.below(highest.value - lowest.value + 1)}};
}

std::optional<std::uint16_t> ShardOperator::slot_of_some_key() {
  const GroupId group{1 + machine_.random.below(world_.oracles.groups())};
  const Process* leader = cluster_.leader(group);
  if (leader == nullptr || leader->replica(group)->mid_command()) return std::nullopt;
  std::vector<const Keyspace*> with_keys;
  leader->replica(group)->state_machine().keys().for_each([&](std::size_t, const Keyspace& keys) {
    if (keys.size() > 0) with_keys.push_back(&keys);
  });
  if (with_keys.empty()) return std::nullopt;
  const Keyspace& keys = *with_keys[machine_.random.below(with_keys.size())];
  return hash_slot(keys.at_rank(machine_.random.below(keys.size())).key());
}

void ShardOperator::fill_and_flush(Client& client) {
  const Duration mean = milliseconds(option_value(plan_, "flush-ms")) / 3;
  for (std::uint8_t database = kFirstOwnDatabase; database < BackupDrill::kDatabase && !stopped_;
       ++database) {
    for (std::set<std::string> keys; !stopped_; pause(mean)) {
      client.set_nodes(cluster_.ids());
      if (!change_database(client, database, keys)) break;
      count_keys(client, database, keys);
    }
  }
}

// A backup begins amid some increments.
bool ShardOperator::change_database(Client& client, std::uint8_t database,
                                    std::set<std::string>& keys) {
  const bool flushes = machine_.random.chance(1, 3);
  std::set<std::string> after = flushes ? std::set<std::string>{} : keys;
  std::vector<std::string> argv{flushes ? "FLUSHDB" : "MSET"};
  for (int i = 0; i < 4 && !flushes; ++i) {
    argv.insert(argv.end(), {"f" + std::to_string(machine_.random.below(1000)), "x"});
    after.insert(argv[argv.size() - 2]);
  }
  Request request = one_command(std::move(argv), database);
  const Outcome outcome = client.execute(request);
  if (outcome.kind == Outcome::Kind::kOk && outcome.reply == Reply::ok()) keys = std::move(after);
  SOMETIMES(flushes && keys.empty() && cluster_.groups() > 1, "all groups were flushed at once");
  return outcome.kind != Outcome::Kind::kUnknown;
}

void ShardOperator::count_keys(Client& client, std::uint8_t database,
                               const std::set<std::string>& keys) {
  const bool lists = machine_.random.chance(1, 2);
  const Request request =
      lists ? one_command({"KEYS", "*"}, database) : one_command({"DBSIZE"}, database);
  const Outcome outcome = client.read_request(encode(request), ReadConsistency::kLinearizable);
  if (outcome.kind != Outcome::Kind::kOk || outcome.reply.is_error()) return;
  const auto found =
      lists ? outcome.reply.elements().size() : static_cast<std::size_t>(outcome.reply.number());
  const auto is_known = [&](const Reply& key) { return keys.contains(key.text()); };
  if (found == keys.size() && (!lists || std::ranges::all_of(outcome.reply.elements(), is_known))) {
    return;
  }
  judge_.violate({"wrong-answer", request.commands[0][0] + " of database " +
                                      std::to_string(database) + " answered " +
                                      to_string(outcome.reply) + ", but " +
                                      std::to_string(keys.size()) + " keys were there"});
}

std::unique_ptr<Workload> make_shard_operator(const WorkloadContext& context) {
  if (context.one_group()) return nullptr;
  return std::make_unique<ShardOperator>(context);
}

}  // namespace synchrodb::sim
