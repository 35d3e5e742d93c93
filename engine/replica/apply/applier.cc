#include "engine/replica/apply/applier.h"

#include <string_view>
#include <utility>

#include "engine/placement/shard_operation.h"
#include "engine/placement/shard_state.h"
#include "engine/replica/apply/prefetch_keys.h"
#include "engine/replica/clients/client_replies.h"
#include "engine/requests/feature_level.h"
#include "engine/requests/large_replies.h"

namespace synchrodb {
namespace {

// An import makes the state as much larger as the log. Counted in full, a move would have the
// growing state written again and again, five times its size in all.
std::size_t weight_towards_snapshot(const StateMachine& state, const Entry& entry) {
  constexpr std::size_t kImportDiscount = 4;
  if (state.shards().phase != ShardState::Phase::kImporting) return entry.size();
  const bool imports = entry.kind() == EntryKind::kCommand &&
                       is_one_of<shard_ops::Import>(shard_operation_in(entry.payload()));
  return imports ? entry.size() / kImportDiscount : entry.size();
}

}  // namespace

Applier::Applier(Env& env, GroupId group, Protocol& protocol, StateMachine& state,
                 WaitingClients& clients, Snapshots& snapshots, Stamps& stamps,
                 std::uint32_t feature_level, Loop loop)
    : env_(env),
      group_(group),
      protocol_(protocol),
      state_(state),
      clients_(clients),
      snapshots_(snapshots),
      stamps_(stamps),
      feature_level_(feature_level),
      loop_(std::move(loop)),
      budget_(env, group, state, loop_.serve_others),
      reader_(env, group, protocol, state, clients, stamps, budget_, loop_.wake),
      early_replies_(group, env.observer, state, queue_, clients) {}

void Applier::take(Effects& effects) {
  queue_.take_from(effects);
  reader_.take_read_indexes(effects.reads);
}

// What arrives while a command yields is left to the next turn of the loop, which has other duties
// too.
void Applier::run(Instant now) {
  if (snapshots_.must_load()) load_received_snapshot();
  if (has_entries()) apply_queued();
  reader_.serve_ready(applied_term_, queue_);
  early_replies_.reset();
  budget_.report_work();
  budget_.leave_gap();
  reader_.refuse_overdue(applied_term_, now);
}

const SpeculativeExecutor* Applier::serve_early() {
  if (snapshots_.loading()) return nullptr;
  early_replies_.serve(begun_term_, stamps_.time());
  return early_replies_.speculation();
}

bool Applier::exceeds_max_memory() const {
  if (max_memory_bytes_ == 0) return false;
  // A value that is half changed is missing from the count.
  const std::size_t before = mid_command() ? memory_before_entry_ : 0;
  return std::max(before, state_.memory_bytes()) + queue_.bytes() > max_memory_bytes_;
}

// ---- entries ---------------------------------------------------------------------------------

void Applier::apply_queued() {
  const std::uint64_t announced = state_.announced();
  std::size_t bytes = 0;
  for (std::size_t i = 0, count = queue_.size(); i < count; ++i) {
    budget_.leave_gap();
    if (i % StateMachine::kPrefetchedAtOnce == 0) {
      prefetch_keys(state_, count - i, [this](std::size_t ahead) -> std::string_view {
        const Entry* later = queue_.entry_at(ahead);
        return later != nullptr && later->kind() == EntryKind::kCommand ? later->payload()
                                                                        : std::string_view{};
      });
    }
    const EntryRef entry = queue_.pop_entry();
    // Part of a snapshot that was loaded meanwhile.
    if (entry->index() <= state_.applied()) continue;
    const std::size_t locks = state_.shards().transactions.locks().size();
    apply(*entry);
    if (state_.shards().transactions.locks().size() < locks) reader_.serve_unlocked(applied_term_);
    bytes += weight_towards_snapshot(state_, *entry);
  }
  if (bytes > 0) snapshots_.note_applied(bytes, env_.clock.now());
  protocol_.on_applied(state_.applied());
  note_locks_and_placement();
  if (state_.announced() != announced) {
    protocol_.announce_commit();
    loop_.wake.set();
  }
}

void Applier::apply(const Entry& entry) {
  if (entry.kind() == EntryKind::kFeatureLevel) stop_at_unknown_level(entry);
  if (max_memory_bytes_ > 0) memory_before_entry_ = state_.memory_bytes();
  budget_.begin_command();
  early_replies_.reset();
  state_.listen(clients_.blocked.listener());
  begun_term_ = entry.term();
  const bool reply_wanted = clients_.writes.waiting_for({entry.term(), entry.index()}) != nullptr ||
                            early_replies_.has_answered(entry.index());
  Reply reply = state_.apply(entry, &budget_, reply_wanted);
  applied_term_ = entry.term();
  env_.observer.on_applied(group_, entry, state_.digest());
  early_replies_.confirm(entry.index(), reply);
  if (is_busy(reply)) clients_.locked_writes.on_refused(env_.clock.now(), name_of(entry.payload()));
  answer(entry, std::move(reply));
}

void Applier::answer(const Entry& entry, Reply&& reply) {
  overwritten_.clear();
  const std::unique_ptr<Responder> waiting =
      clients_.writes.resolve(entry.term(), entry.index(), overwritten_);
  for (auto& responder : overwritten_) responder->reply(clients_.not_leader());
  if (waiting == nullptr) return discard(reply, &budget_);
  clients_.held.send(*waiting, executed(std::move(reply), entry.term(), entry.index()), &budget_);
}

void Applier::note_locks_and_placement() {
  const ShardState& shards = state_.shards();
  clients_.locked_writes.on_applied(state_.applied(), shards.transactions);
  const std::uint64_t placement = shards.placement_digest() + state_.feature_level();
  if (!shards.in_use() || std::exchange(placement_, placement) == placement) return;
  if (shards.phase == ShardState::Phase::kSealed || shards.phase == ShardState::Phase::kIdle) {
    clients_.blocked.look_again();
  }
  loop_.on_placement();
}

// What follows such an entry may mean something that this release does not know, and its state
// would differ from the others'. An older release never gets here: it refuses the entry when it
// arrives.
void Applier::stop_at_unknown_level(const Entry& entry) {
  const std::optional<std::uint32_t> level = decode_feature_level(entry.payload());
  if (level && *level <= feature_level_) return;
  stop("entry " + std::to_string(entry.index().value) + " of the log needs feature level " +
       (level ? std::to_string(*level) : "unknown") + ", and this release knows " +
       std::to_string(feature_level_) + ": run the release of the other nodes");
}

void Applier::stop(const std::string& why) {
  env_.observer.on_fatal(why.c_str());
  while (true) loop_.wake.wait();  // until the process is ended
}

// ---- snapshots -------------------------------------------------------------------------------

// To other fibers this is a long command: consensus goes on, and the keys are not read.
void Applier::load_received_snapshot() {
  early_replies_.reset();
  snapshots_.begin_loading();
  budget_.yield_until([this] { return take_loaded_snapshot(); });
  // Whether those writes are part of the snapshot cannot be told from here.
  for (auto& responder : clients_.writes.take_up_to(state_.applied())) {
    responder->reply(ClientReply{});
  }
  loop_.drain();  // the installation, before any snapshot of the new state
  note_locks_and_placement();
}

// False: it is not loaded yet.
bool Applier::take_loaded_snapshot() {
  if (!snapshots_.loaded()) return false;
  state_.listen(clients_.blocked.listener());
  const Result<SnapshotMeta> loaded = snapshots_.end_loading();
  if (!loaded) stop("the leader's snapshot cannot be loaded: " + loaded.error().message);
  note_restored(loaded.value());
  return true;
}

void Applier::drop_state() {
  // Their entries may have been committed without this node.
  for (auto& responder : clients_.writes.take_up_to(Index{~std::uint64_t{0}}))
    responder->reply(ClientReply{});
  early_replies_.forget();
  applied_term_ = begun_term_ = {};
  state_.listen(clients_.blocked.listener());
  snapshots_.drop();
}

Result<> Applier::restore_from_disk(const SnapshotMeta& meta) {
  Result<> restored = snapshots_.restore_from_disk(meta);
  if (restored) note_restored(meta);
  return restored;
}

void Applier::note_restored(const SnapshotMeta& meta) {
  applied_term_ = begun_term_ = meta.term;
  protocol_.on_applied(state_.applied());
  env_.observer.on_restored(group_, meta, state_.digest());
}

}  // namespace synchrodb
