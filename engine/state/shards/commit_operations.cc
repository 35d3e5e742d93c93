// Two-phase commit: a participant's operations, and the decision of a command for all groups.
#include <algorithm>

#include "consensus/defects.h"
#include "engine/command_table/routing.h"
#include "engine/placement/read_set.h"
#include "engine/requests/errors.h"
#include "engine/requests/watch_token.h"
#include "engine/state/shards/key_batch.h"
#include "engine/state/shards/operations.h"

namespace synchrodb::shard_ops {
namespace {

// `databases`: as in Prepare. Nothing: they are too large.
std::optional<std::string> pack_read_set(const MachineState& state, Args names,
                                         std::uint64_t databases) {
  std::string key_batch;
  bool fits = true;
  state.databases.for_each([&](std::size_t database, const Keyspace& keys) {
    if (databases != 0 && (databases >> database & 1) == 0) return;
    ReadContext context{keys, state.now_ms(), 0};
    context.budget = state.budget;
    for (const std::string_view name : names) {
      const Record* record = fits ? context.peek(name) : nullptr;
      if (record == nullptr) continue;
      const std::size_t before = key_batch.size();
      std::size_t done = 0;
      fits = pack_record(database, *record, done, kMaxReadSetBytes, key_batch) &&
             key_batch.size() < kMaxReadSetBytes;
      if (state.budget != nullptr)
        state.budget->worked(WorkBudget::units_of(key_batch.size() - before));
    }
  });
  return fits ? std::optional(std::move(key_batch)) : std::nullopt;
}

// A copy that has begun knows nothing of such a command, so it begins again.
Reply run_for_all(MachineState& state, const RequestHead& asked, Args args,
                  std::uint32_t feature_level) {
  RequestHead head;
  head.database = asked.database;
  head.may_grow = asked.may_grow;  // a decision never forbids it: participants must not refuse
  WriteContext context = state.writing(head);
  context.feature_level = feature_level;
  Reply reply = state.execute(context, args);
  ++state.changes_of_all;
  if (!reply.is_error()) state.shards.phase = ShardState::Phase::kIdle;
  state.shards.changed();
  return reply;
}

bool commit_for_all(MachineState& state, std::string_view payload) {
  RequestHead head;
  RequestViews request;
  if (!read_request(payload, head, request)) return false;
  if (routing_scope_of(request, false).kind != RoutingScope::Kind::kEverywhere) return false;
  run_for_all(state, head, request.arguments, level_for_accepted(state));
  return true;
}

bool apply_write_set(MachineState& state, const TransactionTable::Lock& lock,
                     std::string_view write_set) {
  const std::optional<VersionedBatch> keys = VersionedBatch::decode(write_set);
  if (!keys) return false;
  state.raise_version_to(keys->version);
  const auto is_locked = [&lock](std::uint16_t slot) {
    return std::ranges::binary_search(lock.slots, slot);
  };
  const std::size_t events = state.databases.events().size();
  const bool sound =
      unpack(keys->key_batch, {state.databases, state.version(), true, is_locked, state.budget});
  state.databases.events().shorten(events);  // the coordinator has reported them
  return sound;
}

}  // namespace

std::optional<Refusal> find_slots_to_lock(const ShardState& shards, const RoutingScope& scope,
                                          std::vector<std::uint16_t>& slots) {
  if (std::optional<Refusal> refusal = shards.refusal_of(scope)) return refusal;
  for (const std::string_view key : scope.keys) slots.push_back(hash_slot(key));
  std::ranges::sort(slots);
  slots.erase(std::unique(slots.begin(), slots.end()), slots.end());
  const auto closes = [&](std::uint16_t slot) { return shards.moving.contains(slot); };
  const bool closing = shards.phase == ShardState::Phase::kClosing;
  return closing && std::ranges::any_of(slots, closes) ? std::optional(Refusal{}) : std::nullopt;
}

Reply execute(const Call& call, const Prepare& op) {
  ShardState& shards = call.state.shards;
  if (call.arguments.empty() || shards.transactions.find_lock(op.transaction) != nullptr) {
    return malformed();
  }
  RoutingScope scope;
  scope.keys.assign(call.arguments.begin(), call.arguments.end());
  std::vector<std::uint16_t> slots;
  if (const std::optional<Refusal> refusal = find_slots_to_lock(shards, scope, slots))
    return refusal->reply();
  // The coordinator has no history of these keys. It relies on this check, and on the lock.
  for (const auto& [key, seen] : call.state.views.watched) {
    if (watch_token::is_token(seen) && !call.state.is_unchanged(call.head, key, seen))
      return Reply::nil_array();
  }
  // The coordinator's clock may be behind, and must not bring them back.
  for (const std::string_view key : scope.keys) call.state.remove_expired_fields_of(key);
  std::optional<std::string> key_batch = pack_read_set(call.state, call.arguments, op.databases);
  if (!key_batch) return error_reply(InternalError::kReadSetTooLarge);
  shards.transactions.lock(op.transaction, {call.state.applied, std::move(slots)});
  return Reply::bulk(VersionedBatch{call.state.version(), *key_batch}.encode());
}

// The lock is taken at once, so that no new transaction begins while the others end.
Reply execute(const Call& call, const PrepareAll& op) {
  ShardState& shards = call.state.shards;
  TransactionTable& table = shards.transactions;
  if (table.find_lock(op.transaction) == nullptr) {
    if (table.locks_all()) return Refusal{}.reply();
    table.lock(op.transaction, {call.state.applied, {}});
  }
  std::vector<GroupId> lost;
  if (call.state.feature_level >= kRecoveryLevel && call.arguments.size() == 1)
    lost = decode_groups(call.arguments[0]).value_or(lost);
  const auto is_lost = [&](GroupId group) { return std::ranges::count(lost, group) > 0; };
  const bool between_owners = shards.phase == ShardState::Phase::kSealed &&
                              !is_lost(shards.map.owner(shards.moving.first)) &&
                              !defect(Defect::kFlushMissesMovingSlots);
  const bool others_lock = std::ranges::any_of(table.locks(), [&](const auto& lock) {
    return lock.first != op.transaction && !is_lost(lock.first.coordinator);
  });
  return others_lock || between_owners ? Refusal{}.reply() : shards.layout();
}

Reply execute(const Call& call, const DecideAll& op) {
  MachineState& state = call.state;
  TransactionTable& table = state.shards.transactions;
  const TransactionTable::Lock* lock = table.find_lock(op.transaction);
  if (lock == nullptr || !lock->whole()) return Refusal{}.reply();
  const RequestViews next = commands_behind(state.views);
  if (routing_scope_of(next, false).kind != RoutingScope::Kind::kEverywhere) return malformed();
  Reply reply = run_for_all(state, call.head, next.arguments, state.feature_level);
  table.unlock(op.transaction);
  std::string write_set;
  if (!reply.is_error()) {
    write_set =
        encode(one_command({next.arguments.begin(), next.arguments.end()}, call.head.database));
    TransactionTable::Decision decision;
    for (std::uint64_t group = 2; group <= state.shards.directory.groups(); ++group) {
      decision[GroupId{group}] = write_set;
    }
    table.decide(op.transaction, std::move(decision));
  }
  return Reply::array(replies_of(std::move(reply), Reply::bulk(std::move(write_set))));
}

Reply execute(const Call& call, const Finish& op) {
  MachineState& state = call.state;
  const TransactionTable::Lock* lock = state.shards.transactions.find_lock(op.transaction);
  if (lock == nullptr) return Reply::ok();  // it has heard before
  if (call.arguments.size() != 1) return malformed();
  const std::string_view write_set = call.arguments[0];
  if (!lock->staged.empty() && !write_set.empty())
    return run_staged(state, op.transaction, true).is_error() ? malformed() : Reply::ok();
  const bool sound =
      write_set.empty() ||
      (lock->whole() ? commit_for_all(state, write_set) : apply_write_set(state, *lock, write_set));
  state.shards.transactions.unlock(op.transaction);
  if (!write_set.empty()) ++state.announced;  // it may have added to a stream
  return sound ? Reply::ok() : malformed();
}

}  // namespace synchrodb::shard_ops
