#include "engine/replica/replica.h"

#include <algorithm>
#include <utility>

#include "consensus/defects.h"
#include "consensus/epoch.h"
#include "engine/replica/snapshots/memory_snapshot.h"

namespace synchrodb {

Replica::Replica(Env& env, GroupId group, const ReplicaOptions& options, Storage& storage,
                 Writer& writer, std::unique_ptr<Protocol> protocol)
    : env_(env),
      group_(group),
      writer_(writer),
      protocol_(std::move(protocol)),
      state_machine_({options.state.max_sessions, group}),
      input_(env.fibers),
      clients_(env, *protocol_, state_machine_, options.admission.max_pending_requests),
      snapshots_(env, group, options.snapshot, storage, writer, *protocol_, state_machine_, input_),
      stamps_(env, group, *protocol_, state_machine_),
      driver_(env, group, *protocol_, writer, snapshots_, stamps_),
      applier_(env, group, *protocol_, state_machine_, clients_, snapshots_, stamps_,
               options.feature_level,
               {.wake = input_,
                .serve_others = [this](Duration after) { serve_others(after); },
                .drain = [this] { drain(env_.clock.both()); },
                .on_placement = [this] { on_placement(); }}),
      evictor_(env, *protocol_, state_machine_, applier_),
      admission_(env, options.admission, *protocol_, state_machine_, clients_, stamps_, applier_,
                 evictor_, options.feature_level),
      serializing_(env.fibers) {
  set_max_memory(options.max_memory_bytes, options.eviction);
  writer.attach(group_, this);
}

// ---- input -----------------------------------------------------------------------------------

void Replica::receive(NodeId from, Message message) {
  driver_.receive(from, std::move(message));
  input_.set();
}

void Replica::request(ClientRequest&& request, std::unique_ptr<Responder> responder) {
  if (admission_.accept(std::move(request), std::move(responder))) input_.set();
}

void Replica::hear_time(const PeerMessage& message) {
  prepare_for_input();
  stamps_.hear(message);
}

void Replica::hear(NodeId from) {
  if (protocol_->status().asleep) return;
  driver_.hear(from);
  input_.set();
}

void Replica::on_unreachable(NodeId node) {
  if (protocol_->status().leader != node) return;
  driver_.on_unreachable(node);
  input_.set();
}

void Replica::follow_feature_level(std::uint32_t level) {
  admission_.set_meta_level(level);
  if (state_machine_.feature_level() < level) input_.set();
}

void Replica::set_max_memory(std::size_t bytes, EvictionPolicy eviction) {
  applier_.set_max_memory(bytes);
  evictor_.set_policy(eviction);
  if (evictor_.deadline() < due_) input_.set();
}

void Replica::request_snapshot() {
  snapshot_wanted_ = visible();
  snapshots_.request();
}

Result<std::unique_ptr<SnapshotReader>> Replica::open_snapshot() {
  if (!writer_.halted()) {
    Result<std::unique_ptr<SnapshotReader>> opened = snapshots_.open();
    if (!opened) writer_.check_folder();
    if (opened || !writer_.halted()) return opened;
  }
  const FiberMutex::Lock lock(serializing_);
  while (snapshots_.in_progress()) sleep_until(env_.fibers, env_.clock.now() + milliseconds(1));
  await_gap(kNever);
  return snapshot_in_memory(env_, state_machine_,
                            protocol_->snapshot_meta(state_machine_.applied()));
}

void Replica::request_drop(Term term, Index index) {
  drop_as_of_ = {term, index};
  input_.set();
}

bool Replica::vacant() const {
  const ProtocolStatus status = protocol_->status();
  return !status.last && status.recovering;
}

void Replica::enter_epoch(std::uint64_t epoch) {
  if (epoch_of(protocol_->status().term) >= epoch) return;
  wake();
  protocol_->enter_epoch(env_.clock.both(), epoch);
}

bool Replica::found_epoch(const SnapshotChunk& chunk) {
  if (snapshots_.must_load() || writer_.pieces_pile_up()) return false;
  wake();
  protocol_->found_epoch(chunk);
  return true;
}

void Replica::on_written(IoId last) {
  driver_.on_written(last);
  input_.set();
}

void Replica::on_staged(const SnapshotMeta& meta, bool intact) {
  snapshots_.on_staged(meta, intact);
}

NextPiece Replica::next_snapshot_piece(std::string& out) {
  return snapshots_.next_piece(out, mid_command());
}

void Replica::on_snapshot_ended(const SnapshotMeta& meta, bool saved) {
  snapshots_.on_ended(meta, saved);
}

// ---- sleep -----------------------------------------------------------------------------------

bool Replica::sleep_as_leader(std::span<const NodeId> present) {
  return may_sleep() && protocol_->sleep_as_leader(present);
}

bool Replica::sleep_as_follower(Instant heard) {
  return may_sleep() && protocol_->sleep_as_follower(heard, group_.value);
}

bool Replica::may_sleep() const {
  const ProtocolStatus status = protocol_->status();
  return !mid_command() && status.applied == status.last && !state_machine_.earliest_expiry();
}

void Replica::prepare_for_input() {
  if (prepare_) std::exchange(prepare_, nullptr)();
}

void Replica::wake() {
  prepare_for_input();
  protocol_->wake(env_.clock.both());
  input_.set();
}

// ---- the loop --------------------------------------------------------------------------------

void Replica::run() {
  driver_.report_durable();
  while (true) {
    const Now now = env_.clock.both();
    drop_if_requested(now);
    take_input(now);
    clients_.blocked.serve(now, applier_.own_term_applied());
    driver_.time_out_if_due(now);
    driver_.hand_over_if_stalled(now);
    stamps_.propose_if_due();
    admission_.raise_feature_level_if_due(now);
    evictor_.take_turn(now);
    drain(now);
    if (defect(Defect::kPendingWritesCalledFailed) && protocol_->status().role != Role::kLeader) {
      for (auto& writer : clients_.writes.take_up_to(protocol_->status().last)) {
        writer->reply(clients_.not_leader());
      }
    }
    // Others write and send what was handed on while entries are applied here.
    if (driver_.has_handed_on() && applier_.has_entries()) sleep_until(env_.fibers, now.mono);
    applier_.run(now.mono);
    if (state_machine_.applied() >= snapshot_wanted_) snapshots_.begin_if_due(now.mono);
    clients_.held.drop_abandoned(now.mono);
    const bool more = snapshots_.tidy() || has_work_left();
    due_ = more ? now.mono
                : std::min({driver_.deadline(), stamps_.deadline(), admission_.deadline(),
                            clients_.deadline(), snapshots_.deadline(),
                            std::max(evictor_.deadline(), now.mono)});
    input_.wait(due_);
  }
}

void Replica::drop_if_requested(const Now& now) {
  const std::optional<Proposed> as_of = std::exchange(drop_as_of_, std::nullopt);
  if (!as_of || applier_.has_entries() || !snapshots_.idle()) return;
  if (clients_.reads.size() + clients_.awaiting_unlock() > 0) return;
  prepare_for_input();
  if (!protocol_->drop(now, as_of->term, as_of->index)) return;
  applier_.drop_state();
  snapshot_wanted_ = {};
  drain(now);
}

// The loop's turn while a command has the state machine.
void Replica::serve_others(Duration after) {
  due_ = env_.clock.now() + after;
  sleep_until(env_.fibers, due_);
  const Now now = env_.clock.both();
  take_input(now);
  driver_.time_out_if_due(now);
  drain(now);
  const SpeculativeExecutor* ahead = applier_.serve_early();
  if (ahead == nullptr || clients_.blocked.none()) return;
  clients_.blocked.serve(now, applier_.own_term_applied(), ahead);
  drain(now);
}

void Replica::take_input(const Now& now) {
  // Late by more than this, it was not the scheduler's ordinary delay.
  constexpr Duration kLate = milliseconds(50);
  prepare_for_input();
  if (due_ != kNever && now.mono - due_ > kLate) protocol_->on_absence(now);
  stamps_.begin_turn(now);
  driver_.take_written(now);
  if (!mid_command()) snapshots_.report(now);
  driver_.take_messages(now);
  admission_.take_requests(now);
  admission_.propose_parts(now);
}

void Replica::drain(const Now& now) {
  applier_.take(driver_.drain(now));
}

bool Replica::has_work_left() const {
  return applier_.has_work() || clients_.locked_writes.has_work() ||
         (clients_.blocked.has_work() && applier_.own_term_applied());
}

}  // namespace synchrodb
