#include "engine/replica/replica.h"

#include <algorithm>
#include <utility>

#include "consensus/defects.h"
#include "engine/placement/shard_state.h"
#include "engine/replica/clients/client_replies.h"
#include "engine/replica/driver/successor.h"

namespace synchrodb {

Replica::Replica(Env& env, GroupId group, const ReplicaOptions& options, Storage& storage,
                 Writer& writer, std::unique_ptr<Protocol> protocol)
    : env_(env),
      group_(group),
      options_(options),
      writer_(writer),
      protocol_(std::move(protocol)),
      state_machine_({options.state.max_sessions, group}),
      input_(env.fibers),
      large_writes_(*protocol_, writes_, options.part_bytes),
      blocked_(*protocol_, state_machine_, writes_, lock_queue_),
      held_replies_(env.clock, env.random),
      early_replies_(group, env.observer, state_machine_, to_apply_, writes_, reads_, blocked_,
                     held_replies_),
      snapshots_(env, group, options.snapshot, storage, writer, *protocol_, state_machine_, input_),
      stamps_(env, group, *protocol_, state_machine_) {
  writer_.attach(group_, this);
}

// ---- input -----------------------------------------------------------------------------------

void Replica::receive(NodeId from, Message message) {
  messages_.emplace_back(from, std::move(message));
  input_.set();
}

void Replica::hear_time(const PeerMessage& message) {
  prepare_for_input();
  stamps_.hear(message);
}

void Replica::hear(NodeId from) {
  if (protocol_->status().asleep) return;
  if (std::find(heard_.begin(), heard_.end(), from) == heard_.end()) heard_.push_back(from);
  input_.set();
}

void Replica::request_snapshot() {
  snapshot_wanted_ = visible();
  snapshots_.request();
}

void Replica::on_written(IoId last) {
  written_ = last;
  input_.set();
}

void Replica::on_staged(const SnapshotMeta& meta, bool intact) {
  snapshots_.on_staged(meta, intact);
}

NextPiece Replica::next_snapshot_piece(std::string& out) {
  return snapshots_.next_piece(out, mid_command_);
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
  return !mid_command_ && status.applied == status.last && !state_machine_.earliest_expiry();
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
  report_durable();
  while (true) {
    const Now now = env_.clock.both();
    take_input(now);
    large_writes_.propose(now);
    blocked_.serve(now, own_term_applied());
    if (now.mono >= deadline_) protocol_->timeout(now);
    hand_over_if_stalled(now);
    stamps_.propose_if_due();
    raise_feature_level_if_due(now);
    drain(now);
    if (defect(Defect::kPendingWritesCalledFailed) && protocol_->status().role != Role::kLeader) {
      for (auto& writer : writes_.take_up_to(protocol_->status().last)) writer->reply(not_leader());
    }
    // Others write and send what was handed on while entries are applied here.
    if (hands_on(effects_) && !to_apply_.empty()) sleep_until(env_.fibers, now.mono);
    run_state_machine();
    refuse_overdue_reads(now);
    if (state_machine_.applied() >= snapshot_wanted_) snapshots_.begin_if_due(now.mono);
    held_replies_.drop_abandoned(now.mono);
    const bool more = snapshots_.tidy() || has_work_left();
    due_ =
        more ? now.mono
             : std::min({deadline_, stamps_.deadline(), queue_.deadline(), large_writes_.deadline(),
                         blocked_.deadline(), snapshots_.deadline(), held_replies_.deadline(),
                         unlocks_due_, lock_queue_.deadline(), locked_reads_.deadline()});
    input_.wait(due_);
  }
}

bool Replica::has_work_left() const {
  return !to_apply_.empty() || reads_.any_ready(state_machine_.applied()) ||
         lock_queue_.has_work() || (blocked_.has_work() && own_term_applied());
}

void Replica::drain(const Now& now) {
  protocol_->drain(now, effects_);
  deadline_ = effects_.deadline;
  hand_on(effects_);
  if (effects_.restore) snapshots_.on_installed(*effects_.restore);
  to_apply_.take_from(effects_);
  take_read_indexes(effects_.reads);
}

void Replica::yield() {
  report_work();
  mid_command_ = true;
  if (env_.buggify.buggify("replica.long-commands")) {
    // Now and then long enough for others' requests to arrive and commit.
    const int turns = state_machine_.applied().value % 16 == 0 ? 8 : 1;
    for (int i = 0; i < turns; ++i) serve_others(milliseconds(2));
  } else {
    serve_others(Duration{});
  }
  mid_command_ = false;
}

// The loop's turn while a command has the state machine.
void Replica::serve_others(Duration after) {
  due_ = env_.clock.now() + after;
  sleep_until(env_.fibers, due_);
  const Now now = env_.clock.both();
  take_input(now);
  large_writes_.postpone(now);
  if (now.mono >= deadline_) protocol_->timeout(now);
  drain(now);
  if (snapshots_.loading()) return;
  early_replies_.serve(begun_term_, stamps_.time());
  if (const SpeculativeExecutor* ahead = early_replies_.speculation();
      ahead != nullptr && !blocked_.none()) {
    blocked_.serve(now, own_term_applied(), ahead);
    drain(now);
  }
}

void Replica::take_input(const Now& now) {
  prepare_for_input();
  note_absence(now);
  stamps_.begin_turn(now);
  take_written(now);
  if (!mid_command_) snapshots_.report(now);
  take_messages(now);
  take_requests(now);
}

// Late by more than this, it was not the scheduler's ordinary delay.
void Replica::note_absence(const Now& now) {
  constexpr Duration kLate = milliseconds(50);
  if (due_ != kNever && now.mono - due_ > kLate) protocol_->on_absence(now);
}

void Replica::take_written(const Now& now) {
  if (written_ <= reported_) return;
  reported_ = written_;
  protocol_->on_durable(now, reported_);
  report_durable();
  release_gated();
}

void Replica::take_messages(const Now& now) {
  for (const NodeId from : heard_) protocol_->on_sign_of_life(now, from);
  heard_.clear();
  stepping_.swap(messages_);
  for (auto& [from, message] : stepping_) {
    if (!can_wait(now, message)) protocol_->step(now, from, std::move(message));
  }
  stepping_.clear();
}

// Such a message is dropped, and its sender repeats it. A piece would overwrite the file that is
// being loaded, or pile up in memory; and a campaign needs the disk.
bool Replica::can_wait(const Now& now, const Message& message) const {
  if (std::holds_alternative<TimeoutNow>(message)) return disk_is_stalled(now);
  return std::holds_alternative<SnapshotChunk>(message) &&
         (snapshots_.must_load() || disk_is_stalled(now));
}

bool Replica::disk_is_stalled(const Now& now) const {
  constexpr Duration kStalled = seconds(2);
  return writer_.busy_for(now.mono) > kStalled;
}

// Only if the others have committed without this disk: then they can elect without it, too. Writes
// wait while a transfer is tried, so there is a pause between two attempts.
void Replica::hand_over_if_stalled(const Now& now) {
  constexpr Duration kBetweenAttempts = seconds(3);
  if (!disk_is_stalled(now) || now.mono < next_handover_) return;
  const ProtocolStatus status = protocol_->status();
  const NodeId successor = status.commit > status.durable ? best_successor(*protocol_) : NodeId{};
  if (!successor || defect(Defect::kStalledLeaderStays)) return;
  env_.observer.on_mark("a leader with a stalled disk handed over");
  protocol_->transfer(now, successor);
  next_handover_ = now.mono + kBetweenAttempts;
}

void Replica::report_durable() {
  const ProtocolStatus status = protocol_->status();
  env_.observer.on_durable(group_, status.durable, status.durable_term);
}

// Once every member knows more than the log may hold by now.
void Replica::raise_feature_level_if_due(const Now& now) {
  const std::uint32_t level = state_machine_.feature_level();
  if (level >= options_.feature_level || level_proposed_ > state_machine_.applied()) return;
  const std::uint32_t common = protocol_->common_feature_level();
  if (common <= level) return;
  const ProposeResult result = protocol_->propose_feature_level(now, encode_feature_level(common));
  if (const auto* at = std::get_if<Proposed>(&result)) level_proposed_ = at->index;
}

// ---- effects ---------------------------------------------------------------------------------

namespace {

// Behind a disk that hangs, each heartbeat may add one. Any message may be lost, and later
// acknowledgements include the earlier ones.
constexpr std::size_t kMaxGated = 4096;

// A reply asks for the next piece: held back until `batch` is written, it slows the sender to the
// pace of the disk.
void gate_snapshot_replies(Effects& effects, IoId batch) {
  std::erase_if(effects.send, [&](const OutgoingMessage& out) {
    if (!std::holds_alternative<SnapshotReply>(out.message)) return false;
    effects.gated.push_back({batch, out.to, out.message});
    return true;
  });
}

}  // namespace

bool Replica::hands_on(const Effects& effects) {
  return effects.append || !effects.send.empty() || !effects.gated.empty();
}

void Replica::hand_on(Effects& effects) {
  for (const TraceEvent& event : effects.trace) env_.observer.on_trace(group_, event);
  if (effects.append) {
    if (effects.append->piece) {
      snapshots_.receive(*effects.append->piece);
      if (writer_.pieces_pile_up()) piled_up_ = effects.append->id;
    }
    if (!effects.append->entries.empty()) {
      env_.observer.on_appended(group_, effects.append->entries);
    }
    if (effects.append->install) snapshots_.install(*effects.append->install);
    writer_.submit(group_, std::move(*effects.append));
  }
  if (piled_up_ > written_) gate_snapshot_replies(effects, piled_up_);
  for (OutgoingMessage& out : effects.send) {
    send(out.to, std::move(out.message));
  }
  for (GatedMessage& gated : effects.gated) {
    if (gated.after <= written_) {
      send(gated.to, std::move(gated.message));
    } else {
      gated_.push_back(std::move(gated));
    }
  }
  while (gated_.size() > kMaxGated) gated_.pop_front();
  for (const SnapshotSend& send : effects.snapshots) snapshots_.send(send);
}

void Replica::send(NodeId to, Message message) {
  // The snapshots of all groups travel over one connection, and heartbeats behind them.
  if (auto* reply = std::get_if<SnapshotReply>(&message)) {
    reply->window = std::max(share_of_one_group(reply->window, writer_.log_totals().groups),
                             reply->window / 16);
  }
  const WallTime time = stamps_.time_for(message);
  env_.transport.send(PeerMessage{group_, env_.self, to, std::move(message), time});
}

void Replica::release_gated() {
  while (!gated_.empty() && gated_.front().after <= written_) {
    GatedMessage& gated = gated_.front();
    send(gated.to, std::move(gated.message));
    gated_.pop_front();
  }
}

void Replica::take_read_indexes(const std::vector<ReadReady>& reads) {
  for (const ReadReady& ready : reads) {
    std::optional<PendingReads::Read> read = reads_.take(ready.id);
    if (!read) continue;
    if (!ready.ok) {
      read->responder->reply(not_leader());
    } else {
      const bool passes_seal = defect(Defect::kLeaseReadPassesSeal) &&
                               read->mode == ReadMode::kLease &&
                               state_machine_.shards().phase == ShardState::Phase::kLeaving;
      const bool waits = !defect(Defect::kReadBeforeApplied) && !passes_seal;
      reads_.wait_for(waits ? ready.index : Index{}, std::move(*read));
    }
  }
}

// The leader of another group may know none of this one's present members, and has to follow them.
// So a node that was removed points to one of its successors.
ClientReply Replica::not_leader() const {
  const NodeId leader = protocol_->status().leader;
  const Configuration& members = protocol_->configuration();
  if (leader || members.voters.empty() || members.contains(env_.self) ||
      !state_machine_.shards().in_use()) {
    return synchrodb::not_leader(leader);
  }
  return synchrodb::not_leader(members.voters[env_.random.below(members.voters.size())]);
}

}  // namespace synchrodb
