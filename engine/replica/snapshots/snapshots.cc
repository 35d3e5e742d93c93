#include "engine/replica/snapshots/snapshots.h"

#include <utility>

#include "consensus/defects.h"
#include "engine/env/knob.h"
#include "engine/placement/shard_state.h"

namespace synchrodb {
namespace {

// Keys and sessions freed in one turn: about half a millisecond's work.
const SizeKnob kFreedPerTurn{"keys-freed-per-turn", 2'000, 1};

}  // namespace

Snapshots::Snapshots(Env& env, GroupId group, const SnapshotOptions& options, Storage& storage,
                     Writer& writer, Protocol& protocol, StateMachine& state_machine, Event& wake)
    : env_(env),
      group_(group),
      options_(options),
      storage_(storage),
      writer_(writer),
      protocol_(protocol),
      state_machine_(state_machine),
      wake_(wake),
      schedule_(options.policy, writer.log_totals()),
      sender_(env, group, storage, [this](Index index) {
        if (index && index < current_.index) return;
        unreadable_ = true;  // make a new one from memory
        wake_.set();
      }) {}

void Snapshots::became_current(const SnapshotMeta& meta, std::uint64_t bytes) {
  if (meta.index < current_.index) return;
  current_ = meta;
  unreadable_ = false;
  retry_.cancel();
  schedule_.became_current(bytes);
  protocol_.limit_log(schedule_.log_limit());
}

// ---- making ------------------------------------------------------------------------------------

void Snapshots::request() {
  requested_ = true;
  wake_.set();
}

Instant Snapshots::deadline() const {
  if (making_ || writer_.halted()) return kNever;
  return retry_.pending() ? retry_.due() : schedule_.quiet_until();
}

void Snapshots::begin_if_due(Instant now) {
  if (state_machine_.shards().phase == ShardState::Phase::kImporting) schedule_.importing(now);
  const bool due = retry_.pending() ? now >= retry_.due() : unreadable_ || schedule_.due(now);
  if (!(due || requested_) || making_ || writer_.halted()) return;
  schedule_.put_off(now);
  if (retry_.pending()) retry_.put_off(now, {});
  const bool untimely = holds_ > 0 || schedule_.waits_for_import(now);
  if (!requested_ && !unreadable_ && untimely && !schedule_.overdue()) return;
  if (installing_) return;  // that is as good
  requested_ = false;
  schedule_.begun();
  // If the quorum needs whoever waits for it, nothing more will be applied.
  if (state_machine_.applied() <= current_.index && !unreadable_) return retry_.cancel();
  making_ = true;
  made_ = protocol_.snapshot_meta(state_machine_.applied());
  made_bytes_ = 0;
  made_from_bytes_ = state_machine_.memory_bytes();
  made_since_ = now;
  abandoned_ = false;
  seal_ = SnapshotSeal();
  state_machine_.begin_snapshot();
  writer_.submit(SnapshotJob{group_, made_, retry_.least_bytes(made_from_bytes_)});
}

// In the writer's fiber, between two parks of the replica's.
NextPiece Snapshots::next_piece(std::string& out, bool mid_command) {
  // The state has made room for a newer one.
  abandoned_ = !state_machine_.snapshot_active();
  if (abandoned_) return NextPiece::kAbandoned;
  std::size_t bytes = env_.buggify.buggify("snapshot.small-pieces") ? 100 : options_.piece_bytes;
  // Clients wait for that command, and a whole piece takes as long as one of its turns.
  if (mid_command && !schedule_.overdue()) bytes = bytes / 64 + 1;
  const std::size_t before = out.size();
  const bool last = state_machine_.next_piece(bytes, out);
  seal_.add(std::string_view(out).substr(before));
  if (last) out.append(seal_.bytes());
  made_bytes_ += out.size() - before;
  if (!last) return NextPiece::kMore;
  env_.observer.on_snapshot_taken(group_, made_, made_bytes_);
  return NextPiece::kLast;
}

void Snapshots::on_ended(const SnapshotMeta& meta, bool saved) {
  ended_.push_back({meta, saved});
  wake_.set();
}

void Snapshots::end_making(Instant now, const Ended& ended) {
  making_ = false;
  if (abandoned_) return;
  if (made_bytes_ > 0) retry_.note_size(made_bytes_, made_from_bytes_);
  if (ended.saved) {
    became_current(ended.meta, made_bytes_);
    protocol_.on_snapshot_taken(ended.meta);
  } else {
    state_machine_.end_snapshot();
    if (!writer_.halted()) retry_.put_off(now, made_bytes_ > 0 ? now - made_since_ : Duration{});
  }
}

// ---- receiving ---------------------------------------------------------------------------------

void Snapshots::receive(const SnapshotPiece& piece) {
  if (piece.offset == 0) incoming_ = Incoming{piece.meta, SealCheck(piece.total)};
  // Pieces come in order: consensus has put them so.
  if (incoming_ && piece.offset == incoming_->seal.received()) incoming_->seal.add(*piece.data);
}

void Snapshots::on_staged(const SnapshotMeta& meta, bool intact) {
  staged_.push_back({meta, intact});
  wake_.set();
}

void Snapshots::judge(const Now& now, const Staged& staged) {
  const SnapshotMeta& meta = staged.meta;
  std::optional<Incoming> whole;
  if (incoming_ && incoming_->meta == meta) whole.swap(incoming_);
  const bool intact = staged.intact && whole && whole->seal.intact();
  const bool needed =
      meta.index > state_machine_.applied() && protocol_.term_at(meta.index) != meta.term;
  if (intact && (needed || defect(Defect::kOlderSnapshotOverwritesLog))) {
    to_load_ = std::move(whole);
  } else {
    protocol_.on_snapshot_staged(now, meta, intact);
  }
}

void Snapshots::report(const Now& now) {
  for (const Staged& staged : std::exchange(staged_, {})) judge(now, staged);
  for (const Ended& ended : std::exchange(ended_, {})) end_making(now.mono, ended);
}

// ---- loading -----------------------------------------------------------------------------------

// In a fiber of its own, so that a slow disk holds up no heartbeat.
void Snapshots::begin_loading() {
  loading_ = true;
  state_machine_.drop_keys();
  env_.fibers.spawn("snapshot-load", [this] { loaded_.emplace(load_staged()); });
}

Result<StateMachine> Snapshots::load_staged() {
  const auto let_others_run = [this] { sleep_until(env_.fibers, env_.clock.now()); };
  while (tidy()) let_others_run();
  Result<std::unique_ptr<SnapshotReader>> reader = storage_.open_staged(group_);
  if (!reader) return reader.error();
  return load_snapshot(*reader.value(), state_machine_.options(), let_others_run);
}

Result<SnapshotMeta> Snapshots::end_loading() {
  if (!*loaded_) return loaded_->error();
  const SnapshotMeta meta = to_load_->meta;
  if (loaded_->value().applied() != meta.index) {
    return Error{ErrorCode::kCorrupt, "its state is not that of its index"};
  }
  retired_.push_back(std::exchange(state_machine_, std::move(*loaded_).value()));
  loaded_bytes_ = to_load_->seal.received();
  loaded_.reset();
  to_load_.reset();
  loading_ = false;
  writer_.expect_feature_level(state_machine_.feature_level());
  protocol_.on_snapshot_staged(env_.clock.both(), meta, true);
  return meta;
}

void Snapshots::on_installed(const SnapshotMeta& meta) {
  if (meta.index != installing_) return;  // the one on the disk at the start, or a newer follows
  installing_ = {};
  schedule_.begun();
  became_current(meta, loaded_bytes_);
}

Result<> Snapshots::restore_from_disk(const SnapshotMeta& meta) {
  Result<std::unique_ptr<SnapshotReader>> reader = storage_.open_snapshot(group_);
  if (!reader) return reader.error();
  Result<StateMachine> loaded = load_snapshot(*reader.value(), state_machine_.options());
  if (!loaded) return loaded.error();
  state_machine_ = std::move(loaded).value();
  became_current(meta, reader.value()->size());
  return {};
}

void Snapshots::drop() {
  retired_.push_back(std::exchange(state_machine_, StateMachine(state_machine_.options())));
  current_ = {};
  incoming_.reset();
  requested_ = unreadable_ = false;
  retry_ = {};
  schedule_.begun();
  schedule_.became_current(0);
}

bool Snapshots::tidy() {
  sender_.forget_finished(protocol_);
  // Another leader's log has brought all of it.
  if (incoming_ && incoming_->meta.index <= state_machine_.applied() &&
      !defect(Defect::kOlderSnapshotOverwritesLog)) {
    incoming_.reset();
  }
  const bool more = state_machine_.tidy(kFreedPerTurn);
  if (retired_.empty()) return more;
  if (retired_.back().dismantle(kFreedPerTurn)) retired_.pop_back();
  return more || !retired_.empty();
}

}  // namespace synchrodb
