// The steps of a move, in the logs of its source and its target.
//
// Arriving keys are written into the target's keyspace, where no client sees them until it serves
// their slots. So they are in its snapshots like all others, and activation costs nothing.
#include <algorithm>

#include "consensus/defects.h"
#include "engine/base/prefetch.h"
#include "engine/env/knob.h"
#include "engine/placement/read_set.h"
#include "engine/state/shards/key_batch.h"
#include "engine/state/shards/operations.h"

namespace synchrodb::shard_ops {
namespace {

using Phase = ShardState::Phase;

const SizeKnob kMaxPurged{"purged-keys-per-entry", 2048, 1};  // by one entry
constexpr std::size_t kMaxPrefetched = 1024;

// False: a later attempt has begun.
bool admit_attempt(ShardState& shards, const MoveStep& step) {
  if (step.attempt < shards.attempt) return false;
  shards.attempt = step.attempt;
  return true;
}

bool continues(const ShardState& shards, const MoveStep& step, Phase phase) {
  const bool same = shards.attempt == step.attempt || defect(Defect::kOldMoverNotFenced);
  return same && shards.phase == phase && shards.moving == step.move.slots;
}

bool has_switched(const ShardState& shards, const Move& move) {
  return shards.map.at(move.slots.first).epoch >= move.id;
}

bool serves_any(const ShardState& shards, SlotRange slots) {
  return std::ranges::any_of(shards.map.ranges_of(shards.self), [slots](SlotRange own) {
    return own.first <= slots.last && slots.first <= own.last;
  });
}

// By its last move.
bool has_given_away(const ShardState& shards, SlotRange slots) {
  return shards.phase == Phase::kIdle && shards.moving.first == slots.first &&
         shards.map.at(slots.first).epoch > 0;
}

// Removes some keys of slots that are not served; `limit` 0: up to kMaxPurged. True: none is left.
bool purge(MachineState& state, SlotRange slots, std::uint64_t limit = 0) {
  std::size_t left = limit == 0 ? kMaxPurged : std::min<std::uint64_t>(limit, kMaxPurged);
  state.databases.for_each([&](std::size_t, Keyspace& keys) {
    std::vector<std::string> names;
    std::vector<std::string_view> texts;
    keys.scan(Keyspace::cursor_at(slots.first), [&](const Record& record) {
      if (names.size() == left || hash_slot(record.key()) > slots.last) return false;
      names.emplace_back(record.key());
      texts.push_back(record.value.is_text() ? record.value.text().substr(0, kMaxPrefetched) : "");
      return true;
    });
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (state.budget != nullptr) state.budget->worked();
      // To erase a string is to hash it.
      if (i + 2 < texts.size()) prefetch_bytes(texts[i + 2].data(), texts[i + 2].size());
      keys.erase(KeyRef(names[i]));
    }
    left -= names.size();
  });
  return left > 0;
}

// A group that was added later has missed the functions. One that serves slots has had them since.
//
// The copy is out of date if they have changed since it was taken. That ends this attempt, so only
// the meta group would show it: it runs calls without keys even while it has no slots.
void adopt_functions(const Call& call) {
  const ShardState& shards = call.state.shards;
  if (shards.self == kMetaGroup || shards.map.count_of(shards.self) > 0) return;
  const std::string_view restore[] = {"function", "restore", call.arguments[0], "flush"};
  WriteContext context = call.state.writing(call.head);
  context.feature_level = level_for_accepted(call.state);
  call.state.execute(context, restore);
}

Reply import_keys(const Call& call, const MoveStep& op, std::uint64_t source_version) {
  MachineState& state = call.state;
  if (!continues(state.shards, op, Phase::kImporting)) return reply_of(MoveStatus::kSuperseded);
  if (call.arguments.size() != 1 || source_version > kHighestVersion) return malformed();
  state.raise_version_to(source_version + 1);
  const auto expects = [slots = op.move.slots](std::uint16_t slot) { return slots.contains(slot); };
  const bool keeps_versions = !defect(Defect::kMovedKeyGetsNewVersion);
  const Unpacking into{state.databases, state.version(), keeps_versions, expects, state.budget};
  const std::size_t events = state.databases.events().size();
  const bool sound = unpack(call.arguments[0], into);
  state.databases.events().shorten(events);  // no key is new
  if (sound) return Reply::ok();
  state.shards.phase = Phase::kIdle;
  return malformed();
}

}  // namespace

Reply execute(const Call& call, const Begin& op) {
  ShardState& shards = call.state.shards;
  const SlotRange slots = op.move.slots;
  if (!admit_attempt(shards, op)) return reply_of(MoveStatus::kSuperseded);
  if (defect(Defect::kSourceServesAfterTimeout) && shards.phase == Phase::kSealed) {
    shards.map.learn({slots, shards.self, op.attempt});
  }
  if (has_switched(shards, op.move)) return reply_of(MoveStatus::kAlready);
  if (!shards.serves(slots.first) || shards.map.owned_from(slots.first).last < slots.last) {
    return malformed();
  }
  shards.phase = Phase::kIdle;
  if (shards.transactions.locks_all()) return Refusal{}.reply();
  shards.phase = Phase::kLeaving;
  shards.moving = slots;
  return Reply::ok();
}

Reply execute(const Call& call, const Open& op) {
  ShardState& shards = call.state.shards;
  const SlotRange slots = op.move.slots;
  if (!admit_attempt(shards, op)) return reply_of(MoveStatus::kSuperseded);
  if (has_switched(shards, op.move)) return reply_of(MoveStatus::kAlready);
  if (call.arguments.size() != 1 || serves_any(shards, slots)) return malformed();
  if (defect(Defect::kGiverRefusesToTake) && has_given_away(shards, slots)) {
    return Refusal{}.reply();
  }
  shards.phase = Phase::kIdle;
  // A FLUSHALL that the source is done with may still be due here. Not so once the source is
  // sealed: the lock's holder then waits for this very move.
  if (shards.transactions.locks_all() && !op.sealed) return Refusal{}.reply();
  if (!defect(Defect::kOldStagingKept) && !purge(call.state, slots))
    return reply_of(MoveStatus::kMoreToPurge);
  adopt_functions(call);
  shards.phase = Phase::kImporting;
  shards.moving = slots;
  return Reply::ok();
}

Reply execute(const Call& call, const Import& op) {
  return import_keys(call, op, op.source_version);
}

Reply execute(const Call& call, const Seal& op) {
  ShardState& shards = call.state.shards;
  const Move& move = op.move;
  if (!continues(shards, op, Phase::kLeaving) && !continues(shards, op, Phase::kClosing)) {
    return reply_of(MoveStatus::kSuperseded);
  }
  shards.phase = Phase::kClosing;
  const bool locked = shards.transactions.locks_all() || shards.transactions.locks_any(move.slots);
  if (locked && !defect(Defect::kSealedUnderLock)) return Refusal{}.reply();
  shards.phase = Phase::kSealed;
  shards.map.learn({move.slots, move.target, move.id});
  call.state.switched = {move.slots};
  ++call.state.announced;
  return Reply::ok();
}

Reply execute(const Call& call, const Activate& op) {
  Reply imported = import_keys(call, op, op.source_version);
  if (imported != Reply::ok()) return imported;
  MachineState& state = call.state;
  // Otherwise a key that has expired at the source could be seen again.
  if (!defect(Defect::kTargetStampNotRaised)) state.stamp = std::max(state.stamp, op.source_time);
  state.shards.phase = Phase::kIdle;
  state.shards.map.learn({op.move.slots, state.shards.self, op.move.id});
  // The keys that the source has removed from these slots are not known here.
  state.databases.removals().note_gap(state.version());
  state.switched = {op.move.slots, LogPlace{op.move.source, op.sealed_at}};
  ++state.announced;
  return imported;
}

Reply execute(const Call& call, const Release& op) {
  ShardState& shards = call.state.shards;
  const SlotRange slots = op.move.slots;
  if (op.attempt != shards.attempt) return reply_of(MoveStatus::kSuperseded);
  if (serves_any(shards, slots)) return malformed();
  shards.phase = Phase::kIdle;
  return purge(call.state, slots, op.max_purged) ? Reply::ok() : reply_of(MoveStatus::kMoreToPurge);
}

}  // namespace synchrodb::shard_ops
