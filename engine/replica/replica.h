// The fiber that drives one Raft group on one node: take input, step, drain; persist, send, apply,
// answer.
//
// A long command is applied, or read, in turns (engine/base/work_budget.h). Between two of them the
// replica goes on with consensus, so that no command, however long, costs the leadership. It
// applies nothing else meanwhile, but answers requests for other keys (early_replies.h).
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "consensus/protocol.h"
#include "engine/base/work_budget.h"
#include "engine/env/env.h"
#include "engine/env/sync.h"
#include "engine/replica/admission/large_writes.h"
#include "engine/replica/admission/write_queue.h"
#include "engine/replica/apply/apply_queue.h"
#include "engine/replica/apply/early_replies.h"
#include "engine/replica/clients/blocked_clients.h"
#include "engine/replica/clients/held_replies.h"
#include "engine/replica/clients/lock_queue.h"
#include "engine/replica/clients/locked_reads.h"
#include "engine/replica/clients/pending.h"
#include "engine/replica/clock/stamps.h"
#include "engine/replica/driver/writer.h"
#include "engine/replica/snapshots/snapshots.h"
#include "engine/requests/feature_level.h"
#include "engine/state/state_machine.h"

namespace synchrodb {

struct ReplicaOptions {
  SnapshotOptions snapshot;
  StateMachineOptions state;
  // Requests accepted and not answered; more are refused.
  std::size_t max_pending_requests = 4096;
  // A write that its session asks for again while its entry is under way waits for that entry.
  // Otherwise it becomes another entry, which is applied without effect: where commits are slow,
  // each repetition makes them slower. A write in parts always waits.
  bool repeated_writes_wait = false;
  // Above this, by StateMachine::memory_bytes(), a leader refuses requests with a command that may
  // need more: kRefused, with errors::kOutOfMemory as the reason. 0: no limit. What is in the log
  // by then is executed, so that the limit may be exceeded by as much as may be uncommitted.
  std::size_t max_memory_bytes = 0;
  // A larger request enters the log in parts of this size: what others write then waits for a few
  // of those rather than for all of it.
  std::size_t part_bytes = 128 * 1024;
  // What this node knows (engine/requests/feature_level.h): less than the build does where it
  // stands for an earlier release, in simulations.
  std::uint32_t feature_level = kFeatureLevel;
};

class Replica final : public WriterClient, private WorkBudget {
 public:
  // All references outlive the replica.
  Replica(Env& env, GroupId group, const ReplicaOptions& options, Storage& storage, Writer& writer,
          std::unique_ptr<Protocol> protocol);

  // Who is told of what applied entries change; null: nobody. Outlives the replica.
  void listen(ChangeListener* changes) {
    blocked_.pass_on_to(changes);
    state_machine_.listen(changes);
  }

  // The same from the next entry on, at any time.
  void listen_next(ChangeListener* changes) { blocked_.pass_on_to(changes); }
  ChangeListener* listener() const { return blocked_.passes_on_to(); }
  // Called when an entry or a snapshot has changed where slots are, or are to move; must not park.
  std::function<void()> on_placement = [] {};

  // Loads the state machine from the node's snapshot. A damaged snapshot is an error: recovery
  // should have reported it as a fault.
  Result<> restore_from_disk(const SnapshotMeta& meta);

  // The fiber's body; ends only by cancellation.
  void run();

  // Input, from between fibers or any fiber of the node; never parks.
  void receive(NodeId from, Message message);
  // This node lives, as part of a large message or its node heartbeat shows; see
  // Protocol::on_sign_of_life.
  void hear(NodeId from);
  void request(ClientRequest&& request, std::unique_ptr<Responder> responder);
  // What the message says of the time; before receive().
  void hear_time(const PeerMessage& message);
  // See Protocol::sleep_as_leader. A group stays awake while any of its keys has a time to live:
  // its members must agree on the time.
  bool sleep_as_leader(std::span<const NodeId> present);
  bool sleep_as_follower(Instant heard);
  void wake();
  // Called once, while it still sleeps, before it takes any input or is woken. Must not park.
  void before_next_input(std::function<void()> prepare) { prepare_ = std::move(prepare); }
  // See GroupClock::copy.
  void keep_time_by(const GroupClock& awake) { stamps_.keep_time_by(awake); }
  // Makes a snapshot of what is visible(), soon.
  void request_snapshot();
  // See Snapshots::hold.
  void hold_snapshots() { snapshots_.hold(); }
  void release_snapshots() { snapshots_.release(); }
  // See ReplicaOptions::max_memory_bytes; at once.
  void set_max_memory(std::size_t bytes) { options_.max_memory_bytes = bytes; }

  // What the newest snapshot stands for, as far as this replica has heard; 0: none.
  Index snapshot_index() const { return snapshots_.current().index; }
  // See Snapshots::open. The reader must not outlive the node.
  Result<std::unique_ptr<SnapshotReader>> open_snapshot() { return snapshots_.open(); }
  bool snapshot_in_progress() const { return snapshots_.in_progress(); }
  // Bytes of a snapshot that is on its way to this node.
  std::uint64_t snapshot_received() const { return snapshots_.received(); }

  // The time by which the group's keys expire, as far as this node knows.
  WallTime time() const { return stamps_.clock().read(env_.clock.now()); }
  // The same as of its last turn: what reads and followers are told. Unlike time(), which the next
  // turn may correct, it never falls while the node leads.
  WallTime told_time() const { return stamps_.time(); }
  const GroupClock& clock() const { return stamps_.clock(); }
  GroupId group() const { return group_; }
  const Protocol& protocol() const { return *protocol_; }
  const StateMachine& state_machine() const { return state_machine_; }
  // A command has its next turn to come, or a snapshot is being loaded: whoever reads the keys now
  // sees the half of it. Requests wait by themselves.
  bool mid_command() const { return mid_command_; }
  // Parks until the replica is between two commands, where it stays until the caller parks again.
  // Polling mid_command() would not do: long commands can follow each other without a gap. False:
  // the deadline came first.
  bool await_gap(Instant deadline);
  // Entries up to here are applied in full, and listeners have heard of them. The state machine's
  // own applied() counts an entry from its first turn on.
  Index completed() const { return protocol_->status().applied; }
  // No client of this node has seen a later state.
  Index visible() const { return std::max(state_machine_.applied(), early_replies_.shown()); }
  // Once this is completed(), subscribers have every message that this node has acknowledged.
  Index published() const { return early_replies_.published(); }

 private:
  struct Asked {
    Asked(ClientRequest&& its_request, std::unique_ptr<Responder> its_responder)
        : request(std::move(its_request)), responder(std::move(its_responder)) {}
    ClientRequest request;
    std::unique_ptr<Responder> responder;
  };
  void on_written(IoId last) override;
  void on_staged(const SnapshotMeta& meta, bool intact) override;
  NextPiece next_snapshot_piece(std::string& out) override;
  void on_snapshot_ended(const SnapshotMeta& meta, bool saved) override;

  // The loop: replica.cc.
  bool may_sleep() const;
  void prepare_for_input();
  bool has_work_left() const;
  void yield() override;
  bool time_slice_is_over() override { return env_.fibers.time_slice_is_over(); }
  void serve_others(Duration after);
  void take_input(const Now& now);
  void note_absence(const Now& now);
  void take_written(const Now& now);
  void take_messages(const Now& now);
  bool disk_is_stalled(const Now& now) const;
  bool can_wait(const Now& now, const Message& message) const;
  void hand_over_if_stalled(const Now& now);
  void report_durable();
  void raise_feature_level_if_due(const Now& now);
  void drain(const Now& now);
  // The effects up to the messages.
  void hand_on(Effects& effects);
  // Whether there is anything in those that another fiber goes on with.
  static bool hands_on(const Effects& effects);
  void send(NodeId to, Message message);
  void release_gated();
  void take_read_indexes(const std::vector<ReadReady>& reads);
  ClientReply not_leader() const;
  // Of a leader: an entry of its own term has been applied.
  bool own_term_applied() const { return applied_term_ == protocol_->status().term; }

  // Requests: admission.cc.
  void take_requests(const Now& now);
  bool unlocks_linger(const Now& now);
  void handle(const Now& now, Asked&& asked);
  bool memory_is_full() const;
  std::string_view feature_gated(const std::string& payload) const;
  ClientReply refuse_feature_gated(std::string_view command) const;
  bool has_stale_founders(const std::string& payload) const;
  bool waits_already(const RequestName& name, std::unique_ptr<Responder>& responder);
  void propose_or_queue(const Now& now, Asked&& asked);
  void wait_for_elements(const Now& now, Asked asked);
  void take_queue(const Now& now);
  void propose(const Now& now, Asked&& asked);
  bool goes_in_parts(std::size_t payload_bytes) const;

  // Locked slots: lock_waits.cc.
  bool has_room_to_await_unlock() const;
  bool write_awaits_unlock(const Now& now, Asked& asked);
  void take_lock_queue(const Now& now);
  bool read_awaits_unlock(PendingReads::Waiting& waiting);
  void serve_unlocked_reads();
  void refuse_overdue_reads(const Now& now);

  // The state machine: execution.cc. Most of these may pause.
  void run_state_machine();
  void leave_gap();
  void buggify_turns();
  void report_work();
  template <class PayloadOf>
  void prefetch(std::size_t count, PayloadOf payload_of) const;
  void apply_queued();
  void apply(const Entry& entry);
  void stop_at_unknown(const Entry& entry);
  [[noreturn]] void stop(const std::string& why);
  void note_placement();
  void serve_ready_reads();
  void serve_read(PendingReads::Waiting waiting);
  bool awaits_stamp(PendingReads::Read& read);
  void load_received_snapshot();
  void respond(Responder& responder, Reply&& reply);

  Env& env_;
  GroupId group_;
  ReplicaOptions options_;
  Writer& writer_;
  std::unique_ptr<Protocol> protocol_;
  StateMachine state_machine_;
  Term applied_term_;
  Term begun_term_;  // the same, or of the entry that is being applied
  std::size_t memory_before_entry_ = 0;
  std::uint64_t placement_ = 0;  // its digest, as last told

  Event input_;
  std::function<void()> prepare_;
  std::vector<std::pair<NodeId, Message>> messages_;
  std::vector<std::pair<NodeId, Message>> stepping_;
  std::vector<NodeId> heard_;
  std::vector<Asked> requests_;
  Instant unlocks_due_ = kNever;  // while they linger
  std::vector<Asked> handling_;
  std::vector<Asked> waits_asked_;
  WriteQueue queue_;
  LockQueue lock_queue_;
  IoId written_;
  IoId reported_;
  IoId piled_up_;  // the last batch with a piece of a snapshot that found many others waiting
  Instant next_handover_;

  Effects effects_;
  Instant deadline_ = kNever;  // of the last drain
  Instant due_ = kNever;       // when the replica wanted its next turn, at the latest
  // While a command pauses.
  bool mid_command_ = false;
  std::vector<Fiber*> awaiting_gap_;
  ApplyQueue to_apply_;
  std::deque<GatedMessage> gated_;
  PendingWrites writes_;
  LargeWrites large_writes_;
  BlockedClients blocked_;
  PendingReads reads_;
  LockedReads locked_reads_;
  HeldReplies held_replies_;
  EarlyReplies early_replies_;

  Snapshots snapshots_;
  Index snapshot_wanted_;  // none is begun before this is applied
  Stamps stamps_;
  Index level_proposed_;  // the entry that carries the last proposed feature level
  std::vector<std::unique_ptr<Responder>> overwritten_;
};

}  // namespace synchrodb
