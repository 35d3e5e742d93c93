#include "engine/sharding/mover.h"

#include <algorithm>
#include <utility>

#include "consensus/defects.h"
#include "engine/placement/shard_state.h"
#include "engine/router/yielding_budget.h"
#include "engine/sharding/handover.h"
#include "engine/state/shards/key_batch.h"

namespace synchrodb {
namespace {

// Clients wait for the keys that are left at the seal. With more writers than the copy can follow,
// they wait for one round.
constexpr std::size_t kKeysLeftAtSeal = 256;
constexpr int kMaxRounds = 5;
// Clients that write to the target wait behind them.
constexpr std::size_t kBatchesInFlight = 3;
// Of those that are new since just before the seal. Clients wait for a commit each.
constexpr std::size_t kScriptsAfterSeal = 16;
// By one entry, behind which the source's clients wait.
constexpr std::uint64_t kKeysPurgedAtOnce = 512;

// A key of the slots that is not in use.
std::string spare_key(const StateMachine& state, SlotRange slots) {
  for (std::uint64_t number = 0;; ++number) {
    std::string name = "synchrodb.parcel." + std::to_string(number);
    if (slots.contains(hash_slot(name)) && state.keys().at(0).find(KeyRef(name)) == nullptr)
      return name;
  }
}

// A single element may be larger than a request.
bool must_be_cut(const std::string& key_batch, std::size_t bytes) {
  return key_batch.size() > bytes + std::min(bytes * 3, kMaxRequestBytes / 4);
}

// Takes an export off its tap, also when the fiber unwinds.
class Tapping {
 public:
  Tapping(ExportTap& tap, SlotExport& keys) : tap_(tap) { tap_.active = &keys; }
  ~Tapping() { tap_.active = nullptr; }
  Tapping(const Tapping&) = delete;
  Tapping& operator=(const Tapping&) = delete;

 private:
  ExportTap& tap_;
};

}  // namespace

Mover::Mover(Env& env, ShardHost& host, std::size_t batch_bytes)
    : env_(env),
      host_(host),
      batch_bytes_(batch_bytes),
      client_(make_host_client(env, host)),
      pipeline_(env, host, kBatchesInFlight) {}

bool Mover::move_if_due() {
  const std::optional<Move>& due =
      host_.replica(kMetaGroup)->state_machine().shards().directory.move;
  if (!due || due->id <= finished_) return true;
  move_ = *due;
  source_ = host_.replica(move_.source);
  if (source_ == nullptr || !leads(*source_)) return true;
  client_.set_nodes(source_->protocol().configuration().members());
  if (attempt()) {
    finished_ = move_.id;
    return true;
  }
  if (source_->state_machine().shards().phase == ShardState::Phase::kSealed &&
      hand_over_if_cut_off(env_, client_, *source_, {move_.target, kMetaGroup})) {
    env_.observer.on_mark("a cut-off leader with sealed slots handed over");
  }
  return false;
}

bool Mover::attempt() {
  std::unique_ptr<ExportTap>& tap = taps_[move_.source];
  if (tap == nullptr) {
    tap = std::make_unique<ExportTap>(source_->listener());
    source_->listen_next(tap.get());
  }
  SlotExport keys(move_.slots);
  bool served = false;
  {
    const Tapping tapping(*tap, keys);
    const Answer begun = claim() ? send(Kind::kBegin) : Answer::kFailed;
    served = begun != Answer::kFailed && transfer(keys, begun == Answer::kAlreadyDone);
  }
  YieldingBudget budget(env_.clock, env_.fibers);
  keys.collections().release(budget);
  return served && send(Kind::kRelease, {}, kKeysPurgedAtOnce) == Answer::kOk &&
         send(Kind::kDone) == Answer::kOk;
}

bool Mover::claim() {
  const Outcome claimed = client_.run_step(kMetaGroup, ShardStep{Kind::kClaim, move_}.command());
  if (claimed.kind != Outcome::Kind::kOk || claimed.reply.kind() != Reply::Kind::kInteger) {
    return false;
  }
  attempt_ = static_cast<std::uint64_t>(claimed.reply.number());
  return true;
}

// True: the target serves the slots.
bool Mover::transfer(SlotExport& keys, bool sealed) {
  if (!source_is_readable()) return false;
  const Answer opened = send(Kind::kOpen, functions(), sealed ? 1 : 0);
  if (opened != Answer::kOk) return opened == Answer::kAlreadyDone;
  // Once the slots are sealed, no script is worth another attempt.
  ScriptExport scripts;
  if (sealed) {
    env_.observer.on_mark("a sealed move was taken over");
    copy_scripts(scripts, kScriptsAfterSeal);
    return copy_round(keys, Kind::kActivate);
  }
  const bool copied = copy_scripts(scripts, ScriptExport::kRecent) && copy_until_few_change(keys) &&
                      copy_scripts(scripts, ScriptExport::kRecent);
  if (!copied || send(Kind::kSeal) != Answer::kOk || !source_is_readable()) return false;
  copy_scripts(scripts, kScriptsAfterSeal);
  if (!defect(Defect::kLastChangesNotSent)) keys.begin_round();
  return copy_round(keys, Kind::kActivate) || defect(Defect::kPurgedBeforeActivation);
}

bool Mover::copy_until_few_change(SlotExport& keys) {
  for (int round = 1; copy_round(keys, Kind::kImport); ++round) {
    if (!source_is_readable()) return false;
    const bool few = keys.changed() <= kKeysLeftAtSeal &&
                     !keys.collections_lag(source_->state_machine().keys(), batch_bytes_);
    if (few || round == kMaxRounds) return true;
    keys.begin_round();
  }
  return false;
}

// A key that changes meanwhile once the slots are sealed has expired.
bool Mover::copy_round(SlotExport& keys, Kind last) {
  bool sent = false;
  do {
    // A key batch of small elements that are not in the cache takes a whole time slice.
    if (env_.fibers.time_slice_is_over()) sleep_until(env_.fibers, env_.clock.now());
    sent = source_is_readable() && !keys.lost_track() && copy_batch(keys, last);
  } while (sent && !keys.round_over());
  return pipeline_.finish() && sent && copy_collections(keys, last);
}

// The key batches of one round have different keys, so their order matters only to a value in
// pieces and to the activation.
bool Mover::copy_batch(SlotExport& keys, Kind last) {
  const bool continues = keys.amid_value();
  std::string key_batch = keys.next_batch(source_->state_machine().keys(), batch_bytes_);
  const Kind kind = keys.round_over() && keys.collections().due() == 0 ? last : Kind::kImport;
  if (kind != Kind::kImport || continues || must_be_cut(key_batch, batch_bytes_)) {
    return deliver(std::move(key_batch), kind);
  }
  if (key_batch.empty()) return true;
  dawdle();
  session_idle_ = true;
  const ShardStep step = step_of(kind, source_->state_machine().version());
  return pipeline_.send(move_.target, step.command(std::move(key_batch)));
}

bool Mover::copy_collections(SlotExport& keys, Kind last) {
  if (keys.collections().due() == 0) return true;
  const auto deliver_as = [&](std::string key_batch, Kind kind) {
    return source_is_readable() && !keys.lost_track() && deliver(std::move(key_batch), kind);
  };
  YieldingBudget budget(env_.clock, env_.fibers);
  std::optional<std::string> rest = keys.collections().send(
      batch_bytes_, last == Kind::kActivate, budget,
      [&](std::string key_batch) { return deliver_as(std::move(key_batch), Kind::kImport); });
  if (rest && last == Kind::kActivate && keys.collections().caught_up()) {
    env_.observer.on_mark("a move ended with a few edits of a collection");
  }
  return rest && deliver_as(*std::move(rest), last);
}

bool Mover::deliver(std::string whole, Kind kind) {
  const StateMachine& state = source_->state_machine();
  std::vector<std::string> key_batches;
  if (must_be_cut(whole, batch_bytes_)) {
    key_batches = cut_batch(whole, spare_key(state, move_.slots), batch_bytes_);
  } else {
    key_batches.push_back(std::move(whole));
  }
  if (!pipeline_.finish()) return false;
  // Pieces and edits must not be sent twice, so an empty key batch renews the session first.
  const bool imports = kind == Kind::kImport || key_batches.size() > 1;
  if (imports && std::exchange(session_idle_, false) &&
      send(Kind::kImport, "", state.version()) != Answer::kOk) {
    return false;
  }
  for (std::string& key_batch : key_batches) {
    const Kind its = &key_batch == &key_batches.back() ? kind : Kind::kImport;
    if (send(its, std::move(key_batch), state.version()) != Answer::kOk) return false;
  }
  return true;
}

bool Mover::copy_scripts(ScriptExport& scripts, std::size_t most) {
  const Replica* target = host_.replica(move_.target);
  const ScriptCache* known = target != nullptr ? &target->state_machine().scripts() : nullptr;
  return scripts.send(client_.group(move_.target),
                      scripts.due(source_->state_machine().scripts(), known, most));
}

// Only a later group without slots can have missed any.
std::string Mover::functions() const {
  const SlotMap& map = host_.replica(kMetaGroup)->state_machine().shards().map;
  if (move_.target == kMetaGroup || map.count_of(move_.target) > 0) return "";
  const std::string_view dump[] = {"function", "dump"};
  return source_->state_machine().read(dump).text();
}

// It has applied this attempt's steps, and is between two commands.
bool Mover::source_is_readable() {
  return await_applied(env_, *source_, source_index_, seconds(30));
}

ShardStep Mover::step_of(Kind kind, std::uint64_t number) const {
  ShardStep step{kind, move_, attempt_, {}, number, source_->state_machine().stamp()};
  if (kind == Kind::kActivate) step.sealed = source_index_;
  return step;
}

void Mover::dawdle() {
  if (env_.buggify.buggify("mover.slow")) {
    sleep_until(env_.fibers, env_.clock.now() + env_.random.between({}, milliseconds(300)));
  }
}

Mover::Answer Mover::send(Kind kind, std::optional<std::string> argument, std::uint64_t number) {
  const bool to_target = kind == Kind::kOpen || kind == Kind::kImport || kind == Kind::kActivate;
  const GroupId group = kind == Kind::kDone ? kMetaGroup : to_target ? move_.target : move_.source;
  // A second activation changes nothing.
  const bool may_repeat = kind == Kind::kActivate || (kind == Kind::kImport && argument == "");
  const ShardStep step = step_of(kind, number);
  const std::vector<std::string> command =
      argument ? step.command(*std::move(argument)) : step.command();
  dawdle();
  if (defect(Defect::kActivatedBeforeSealCommits) && kind == Kind::kSeal) {
    client_.group(group).post(one_command(command));
    return Answer::kOk;
  }
  Outcome outcome;
  do {
    outcome = client_.run_step(group, command);
    // The session has been idle while the senders worked.
    if (may_repeat && outcome.reply.has_error_code("SESSIONEXPIRED")) {
      outcome = client_.run_step(group, command);
    }
    if (outcome.kind != Outcome::Kind::kOk) return Answer::kFailed;
  } while (outcome.reply == Reply::status(std::string(kMoreToPurge)));
  if (group == move_.source) source_index_ = outcome.index;
  if (outcome.reply == Reply::status(std::string(kAlready))) return Answer::kAlreadyDone;
  return outcome.reply == Reply::ok() ? Answer::kOk : Answer::kFailed;
}

}  // namespace synchrodb
