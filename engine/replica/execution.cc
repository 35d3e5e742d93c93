// How a replica runs its state machine: applies entries, restores snapshots, reads and replies.
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "consensus/defects.h"
#include "engine/placement/shard_state.h"
#include "engine/replica/clients/client_replies.h"
#include "engine/replica/replica.h"
#include "engine/requests/large_replies.h"

namespace synchrodb {
namespace {

constexpr std::size_t kLargestPrefetched = 4096;
constexpr Duration kLongestRunOfReads = seconds(1);

bool asks_for_members(const StateMachine& state, std::string_view request) {
  const std::optional<ShardStep> step = state.shards().in_use() ? step_in(request) : std::nullopt;
  return step && step->kind == ShardStep::Kind::kMembers;
}

// An import makes the state as much larger as the log. Counted in full, a move would have the
// growing state written again and again, five times its size in all.
std::size_t weight_towards_snapshot(const StateMachine& state, const Entry& entry) {
  constexpr std::size_t kImportDiscount = 4;
  if (state.shards().phase != ShardState::Phase::kImporting) return entry.size();
  const std::optional<ShardStep> step =
      entry.kind() == EntryKind::kCommand ? step_in(entry.payload()) : std::nullopt;
  const bool imports = step && step->kind == ShardStep::Kind::kImport;
  return imports ? entry.size() / kImportDiscount : entry.size();
}

bool is_busy(const Reply& reply) {
  return Refusal::is(reply) && reply == Refusal{}.reply();
}

Reply members_at(const Protocol& protocol, Index index) {
  const Configuration members = protocol.snapshot_meta(index).configuration;
  return is_valid(members) ? Reply::bulk(encode_configuration(members)) : Reply::nil();
}

}  // namespace

// What arrives in its pauses is left to the next turn of the loop, which has other duties too.
void Replica::run_state_machine() {
  if (snapshots_.must_load()) load_received_snapshot();
  if (!to_apply_.empty()) apply_queued();
  serve_ready_reads();
  early_replies_.reset();
  report_work();
  leave_gap();
}

bool Replica::await_gap(Instant deadline) {
  if (!mid_command_) return true;
  struct Awaiting {
    ~Awaiting() { std::erase(fibers, self); }
    std::vector<Fiber*>& fibers;
    Fiber* self;
  } const awaiting{awaiting_gap_, env_.fibers.current()};
  awaiting_gap_.push_back(awaiting.self);
  while (mid_command_ && env_.fibers.park(deadline)) {
  }
  return !mid_command_;
}

void Replica::leave_gap() {
  if (awaiting_gap_.empty()) return;
  for (Fiber* fiber : awaiting_gap_) env_.fibers.wake(fiber);
  sleep_until(env_.fibers, env_.clock.now());
}

// The next command pauses within its first steps, as otherwise only one of thousands of keys does.
void Replica::buggify_turns() {
  if (!env_.buggify.buggify("replica.long-commands")) return;
  yield();
  yield_after(1 + state_machine_.applied().value % 3);
}

void Replica::report_work() {
  if (const std::size_t units = take_work(); units > 0) env_.observer.on_worked(group_, units);
}

// `payload_of` gives the payload of each of `count`, or nothing for what cannot be prefetched.
template <class PayloadOf>
void Replica::prefetch(std::size_t count, PayloadOf payload_of) const {
  std::array<std::string_view, StateMachine::kPrefetchedAtOnce> payloads;
  std::size_t found = 0;
  for (std::size_t i = 0; i < std::min(count, payloads.size()); ++i) {
    const std::string_view payload = payload_of(i);
    // A large one has many commands, which see to themselves, or a value that outweighs a lookup.
    if (!payload.empty() && payload.size() <= kLargestPrefetched) payloads[found++] = payload;
  }
  // One alone would be waited for at once.
  if (found > 1) state_machine_.prefetch({payloads.data(), found});
}

// ---- entries ---------------------------------------------------------------------------------

void Replica::apply_queued() {
  const std::uint64_t announced = state_machine_.announced();
  std::size_t bytes = 0;
  for (std::size_t i = 0, count = to_apply_.size(); i < count; ++i) {
    leave_gap();
    if (i % StateMachine::kPrefetchedAtOnce == 0) {
      prefetch(count - i, [this](std::size_t ahead) -> std::string_view {
        const Entry* later = to_apply_.entry_at(ahead);
        return later != nullptr && later->kind() == EntryKind::kCommand ? later->payload()
                                                                        : std::string_view{};
      });
    }
    const EntryRef entry = to_apply_.pop_entry();
    // Part of a snapshot that was loaded meanwhile.
    if (entry->index() <= state_machine_.applied()) continue;
    const std::size_t locks = state_machine_.shards().transactions.locks().size();
    apply(*entry);
    if (state_machine_.shards().transactions.locks().size() < locks) serve_unlocked_reads();
    bytes += weight_towards_snapshot(state_machine_, *entry);
  }
  if (bytes > 0) snapshots_.note_applied(bytes, env_.clock.now());
  protocol_->on_applied(state_machine_.applied());
  lock_queue_.on_applied(state_machine_.applied(), state_machine_.shards().transactions);
  note_placement();
  if (state_machine_.announced() != announced) {
    protocol_->announce_commit();
    input_.set();
  }
}

void Replica::note_placement() {
  const ShardState& shards = state_machine_.shards();
  if (!shards.in_use() || shards.placement_digest() == placement_) return;
  placement_ = shards.placement_digest();
  if (shards.phase == ShardState::Phase::kSealed || shards.phase == ShardState::Phase::kIdle) {
    blocked_.look_again();
  }
  on_placement();
}

void Replica::apply(const Entry& entry) {
  if (entry.kind() == EntryKind::kFeatureLevel) stop_at_unknown(entry);
  if (options_.max_memory_bytes > 0) memory_before_entry_ = state_machine_.memory_bytes();
  buggify_turns();
  early_replies_.reset();
  state_machine_.listen(blocked_.listener());
  begun_term_ = entry.term();
  Reply result = state_machine_.apply(entry, this);
  applied_term_ = entry.term();
  env_.observer.on_applied(group_, entry, state_machine_.digest());
  early_replies_.confirm(entry.index(), result);
  if (is_busy(result)) lock_queue_.on_refused(env_.clock.now(), name_of(entry.payload()));
  overwritten_.clear();
  const std::unique_ptr<Responder> waiting =
      writes_.resolve(entry.term(), entry.index(), overwritten_);
  for (auto& responder : overwritten_) responder->reply(not_leader());
  if (waiting == nullptr) return discard(result, this);
  respond(*waiting, std::move(result));
}

// What follows such an entry may mean something that this release does not know, and its state
// would differ from the others'. An older release never gets here: it refuses the entry when it
// arrives.
void Replica::stop_at_unknown(const Entry& entry) {
  const std::optional<std::uint32_t> level = decode_feature_level(entry.payload());
  if (level && *level <= options_.feature_level) return;
  stop("entry " + std::to_string(entry.index().value) + " of the log needs feature level " +
       (level ? std::to_string(*level) : "unknown") + ", and this release knows " +
       std::to_string(options_.feature_level) + ": run the release of the other nodes");
}

void Replica::stop(const std::string& why) {
  env_.observer.on_fatal(why.c_str());
  while (true) input_.wait();  // until the process is ended
}

// ---- reads -----------------------------------------------------------------------------------

void Replica::serve_ready_reads() {
  const Index applied = state_machine_.applied();
  Instant yield_at = kNever;
  // Some may be answered in the pauses of those before them.
  for (std::size_t i = 0, count = reads_.ready(applied); i < count; ++i) {
    leave_gap();
    if (!reads_.any_ready(applied)) return;
    // Entries were committed in a pause: a backlog of long reads must not keep them for long.
    if (!to_apply_.empty()) {
      yield_at = std::min(yield_at, env_.clock.now() + kLongestRunOfReads);
      if (env_.clock.now() >= yield_at) return;
    }
    if (i % StateMachine::kPrefetchedAtOnce == 0) {
      prefetch(reads_.ready(applied), [this](std::size_t ahead) -> std::string_view {
        return reads_.at(ahead).read.request;
      });
    }
    serve_read(reads_.take_first());
  }
}

void Replica::serve_read(PendingReads::Waiting waiting) {
  PendingReads::Read& read = waiting.read;
  buggify_turns();
  bool due = false;
  Reply reply = asks_for_members(state_machine_, read.request)
                    ? members_at(*protocol_, state_machine_.applied())
                    : state_machine_.read_encoded(read.request, stamps_.time(), due, this);
  if (is_busy(reply) && read_awaits_unlock(waiting)) return;
  if (!read.mode) return respond(*read.responder, std::move(reply));
  if (due && !defect(Defect::kExpiredKeyStillRead) && awaits_stamp(read)) return;
  env_.observer.on_read_served(group_, waiting.index, state_machine_.applied(), *read.mode);
  respond(*read.responder, std::move(reply));
}

// A key that is due is gone for whoever reads it from now on, once the log says so.
bool Replica::awaits_stamp(PendingReads::Read& read) {
  if (std::exchange(read.awaited_stamp, true)) return false;
  const std::optional<Index> stamp = stamps_.bring_up();
  if (!stamp) return false;
  reads_.wait_for(*stamp, std::move(read));
  input_.set();
  return true;
}

// ---- snapshots -------------------------------------------------------------------------------

// To everybody else this is a long command: consensus goes on, and nobody looks at the keys.
void Replica::load_received_snapshot() {
  early_replies_.reset();
  mid_command_ = true;
  snapshots_.begin_loading();
  do {
    serve_others(milliseconds(1));
  } while (!snapshots_.loaded());
  state_machine_.listen(blocked_.listener());
  const Result<SnapshotMeta> loaded = snapshots_.end_loading();
  if (!loaded) stop("the leader's snapshot cannot be loaded: " + loaded.error().message);
  mid_command_ = false;
  const SnapshotMeta& meta = loaded.value();
  applied_term_ = begun_term_ = meta.term;
  env_.observer.on_restored(group_, meta, state_machine_.digest());
  // Whether those writes are part of the snapshot cannot be told from here.
  for (auto& responder : writes_.take_up_to(meta.index)) responder->reply(ClientReply{});
  protocol_->on_applied(meta.index);
  drain(env_.clock.both());  // the installation, before any snapshot of the new state
  lock_queue_.on_applied(meta.index, state_machine_.shards().transactions);
  note_placement();
}

Result<> Replica::restore_from_disk(const SnapshotMeta& meta) {
  if (Result<> restored = snapshots_.restore_from_disk(meta); !restored) return restored;
  applied_term_ = begun_term_ = meta.term;
  protocol_->on_applied(state_machine_.applied());
  env_.observer.on_restored(group_, meta, state_machine_.digest());
  return {};
}

// ---- replies ---------------------------------------------------------------------------------

void Replica::respond(Responder& responder, Reply&& reply) {
  held_replies_.send(responder, executed(std::move(reply), applied_term_, state_machine_.applied()),
                     this);
}

}  // namespace synchrodb
