// How a replica takes requests: which enter the log, which wait, and which are refused.
#include <algorithm>
#include <string_view>
#include <utility>

#include "engine/placement/shard_state.h"
#include "engine/placement/step.h"
#include "engine/replica/clients/client_replies.h"
#include "engine/replica/driver/successor.h"
#include "engine/replica/replica.h"
#include "engine/requests/absolute_expiry.h"
#include "engine/requests/errors.h"

namespace synchrodb {
namespace {

// Of writes that wait for room in the log.
constexpr std::size_t kMaxQueuedBytes = std::size_t{256} << 20;
// A client learns that nothing was executed before it takes the outcome for unknown.
constexpr Duration kQueuePatience = milliseconds(400);
// How long the end of a transaction waits for another request to share its commit with.
constexpr Duration kUnlockLinger = milliseconds(1);

// Such steps have room beyond the limit of requests: to shed them keeps slots locked or sealed, and
// the clients of those slots then add to the overload.
bool frees_slots(std::string_view payload) {
  using Kind = ShardStep::Kind;
  const std::optional<ShardStep> step = step_in(payload);
  if (!step) return false;
  const bool of_a_move = step->kind >= Kind::kClaim && step->kind <= Kind::kRelease;
  const bool ends_a_transaction = step->kind >= Kind::kDecide && step->kind <= Kind::kFinish;
  return of_a_move || ends_a_transaction || step->kind == Kind::kOutcome;
}

bool is_unlock(const ClientRequest& request) {
  const std::optional<ShardStep> step = step_in(request.payload);
  return step && step->kind == ShardStep::Kind::kFinish;
}

// See ask_status().
Reply committed_at_members(const Protocol& leader, bool commit_is_known) {
  const Index commit = leader.status().commit;
  std::vector<Reply> indexes;
  const auto add = [&](Index index) {
    indexes.push_back(Reply::integer(static_cast<std::int64_t>(std::min(index, commit).value)));
  };
  if (commit_is_known) {
    add(commit);
    for (const PeerStatus& peer : leader.peers()) add(peer.match);
  }
  return Reply::array(std::move(indexes));
}

}  // namespace

void Replica::request(ClientRequest&& request, std::unique_ptr<Responder> responder) {
  responder->max_elements = request.max_elements;
  if (request.kind == ClientRequest::Kind::kWait && waits_asked_.size() < blocked_.limit()) {
    waits_asked_.emplace_back(std::move(request), std::move(responder));
    input_.set();
    return;
  }
  const std::size_t pending = writes_.size() + reads_.size() + requests_.size() + queue_.size() +
                              large_writes_.size() + lock_queue_.size() + locked_reads_.size();
  const std::size_t most = options_.max_pending_requests;
  // To refuse a piece would waste the work that is done already.
  if (pending >= most && request.kind != ClientRequest::Kind::kReplyPiece &&
      (pending >= 2 * most || !frees_slots(request.payload))) {
    responder->reply(refused("too many requests are waiting", true));
    return;
  }
  requests_.emplace_back(std::move(request), std::move(responder));
  input_.set();
}

void Replica::take_requests(const Now& now) {
  blocked_.follow_unlocks(now);  // a large unlock is noticed only once it is applied
  take_queue(now);
  if (!unlocks_linger(now)) handling_.swap(requests_);
  for (Asked& asked : handling_) handle(now, std::move(asked));
  handling_.clear();
  take_lock_queue(now);
  for (Asked& asked : std::exchange(waits_asked_, {})) wait_for_elements(now, std::move(asked));
}

// Their client has been answered already. Its next write would otherwise arrive just after their
// commit has begun, and wait for two.
bool Replica::unlocks_linger(const Now& now) {
  const auto unlocks = [](const Asked& asked) { return is_unlock(asked.request); };
  const bool alone = state_machine_.shards().in_use() && !requests_.empty() &&
                     waits_asked_.empty() && !blocked_.awaits_unlock() &&
                     lock_queue_.size() + locked_reads_.size() == 0 &&
                     std::ranges::all_of(requests_, unlocks);
  if (!alone || now.mono >= unlocks_due_) {
    unlocks_due_ = kNever;
    return false;
  }
  unlocks_due_ = std::min(unlocks_due_, now.mono + kUnlockLinger);
  return true;
}

void Replica::handle(const Now& now, Asked&& asked) {
  ClientRequest& request = asked.request;
  switch (request.kind) {
    case ClientRequest::Kind::kWrite:
      if (!write_awaits_unlock(now, asked)) propose_or_queue(now, std::move(asked));
      return;
    case ClientRequest::Kind::kWait:  // more than may wait
      asked.responder->reply(refused("too many clients wait for elements", true));
      return;
    case ClientRequest::Kind::kRead:
    case ClientRequest::Kind::kLeaseRead: {
      const ReadMode mode =
          request.kind == ClientRequest::Kind::kRead ? ReadMode::kReadIndex : ReadMode::kLease;
      const ReadId id = reads_.add({std::move(request.payload), mode, std::move(asked.responder)});
      protocol_->read(now, id, mode);
      return;
    }
    case ClientRequest::Kind::kStaleRead:  // but never older than what this node has shown already
      reads_.wait_for(early_replies_.shown(),
                      {std::move(request.payload), std::nullopt, std::move(asked.responder)});
      return;
    case ClientRequest::Kind::kReplyPiece:
      env_.observer.on_mark("a reply travelled in pieces");
      asked.responder->reply(held_replies_.piece(request.reply_id, request.reply_offset));
      return;
    case ClientRequest::Kind::kChange: {
      const ProposeResult result = protocol_->change(now, request.change);
      if (const auto* at = std::get_if<Proposed>(&result)) {
        writes_.add(*at, std::move(asked.responder));
      } else {
        asked.responder->reply(not_proposed(result, protocol_->status().leader));
      }
      return;
    }
    case ClientRequest::Kind::kTransfer: {
      const NodeId target = request.target ? request.target : best_successor(*protocol_);
      ClientReply answer = not_leader();
      if (target && protocol_->transfer(now, target)) answer.status = ClientReply::Status::kOk;
      asked.responder->reply(std::move(answer));
      return;
    }
    case ClientRequest::Kind::kStatus: {
      const ProtocolStatus status = protocol_->status();
      ClientReply answer = not_leader();
      answer.status = ClientReply::Status::kOk;
      answer.term = status.term;
      answer.index = status.applied;
      if (status.role == Role::kLeader) {
        answer.reply = committed_at_members(*protocol_, own_term_applied());
      }
      asked.responder->reply(std::move(answer));
      return;
    }
  }
}

// Decided before anything is in the log, so that a refused request certainly is not executed.
bool Replica::memory_is_full() const {
  if (env_.buggify.buggify("replica.memory-full")) return protocol_->status().role == Role::kLeader;
  if (options_.max_memory_bytes == 0 || protocol_->status().role != Role::kLeader) return false;
  // A value that is half changed is missing from the count.
  const std::size_t before = mid_command_ ? memory_before_entry_ : 0;
  return std::max(before, state_machine_.memory_bytes()) + to_apply_.bytes() >
         options_.max_memory_bytes;
}

// Of a request that may not enter the log yet. An earlier release would let it in: there, as
// everywhere, the state machine does not know it then.
std::string_view Replica::feature_gated(const std::string& payload) const {
  if (state_machine_.feature_level() >= kFeatureLevel) return {};
  if (options_.feature_level < kFeatureLevel) return {};
  if (protocol_->status().role != Role::kLeader) return {};
  return state_machine_.feature_gated(payload);
}

// The entry that raises the level may be among those that a new leader has yet to apply, after a
// restart even if it was committed long ago. The client asks again then.
ClientReply Replica::refuse_feature_gated(std::string_view command) const {
  return refused(own_term_applied() ? errors::feature_gated(command) : "the leader is catching up",
                 false);
}

// Removed nodes never hear of a group, so one that they were to found would never start. Only the
// leader can tell: its configuration is the one in force at the entry's index.
bool Replica::has_stale_founders(const std::string& payload) const {
  const std::optional<ShardPlan> plan = plan_in(payload);
  if (!plan || plan->groups <= state_machine_.shards().directory.groups()) return false;
  const Configuration& members = protocol_->configuration();
  return protocol_->status().role == Role::kLeader &&
         (members.joint() || plan->founders != members.voters);
}

// Whoever asked before has given up.
bool Replica::waits_already(const RequestName& name, std::unique_ptr<Responder>& responder) {
  if (const auto before = large_writes_.replace(name, responder)) {
    before->reply(ClientReply{});
    return true;
  }
  const std::optional<Proposed> at = writes_.find(name);
  // In a leader's own log: it will be applied, or overwritten, which is told as well.
  if (!at || protocol_->status().role != Role::kLeader) return false;
  if (protocol_->term_at(at->index) != at->term) return false;
  writes_.replace(*at, std::move(responder))->reply(ClientReply{});
  return true;
}

// While something large is being committed, others wait rather than being turned away; all in the
// order in which they came.
void Replica::propose_or_queue(const Now& now, Asked&& asked) {
  const std::size_t bytes = asked.request.payload.size();
  if (goes_in_parts(bytes)) return propose(now, std::move(asked));
  if (queue_.empty() && protocol_->has_room(bytes)) return propose(now, std::move(asked));
  // A retry must find its first copy before it queues. Otherwise, once the queue is longer than a
  // client's patience, every reply goes to an attempt that has timed out, and the retries keep the
  // queue that long.
  std::optional<RequestName> name;
  if (options_.repeated_writes_wait) name = name_of(asked.request.payload);
  if (name && waits_already(*name, asked.responder)) return;
  if (queue_.bytes() > 0 && queue_.bytes() + bytes > kMaxQueuedBytes) {
    asked.responder->reply(refused_for_room(true));
    return;
  }
  const std::unique_ptr<Responder> superseded = queue_.push(
      {std::move(asked.request), std::move(asked.responder), name, now.mono + kQueuePatience});
  if (superseded) superseded->reply(ClientReply{});
}

void Replica::wait_for_elements(const Now& now, Asked asked) {
  const std::string& payload = asked.request.payload;
  if (protocol_->status().role != Role::kLeader) {
    asked.responder->reply(not_leader());
  } else if (const auto command = state_machine_.feature_gated(payload); !command.empty()) {
    asked.responder->reply(refuse_feature_gated(command));
  } else if (memory_is_full() && state_machine_.may_need_memory(payload)) {
    asked.responder->reply(refused(std::string(errors::kOutOfMemory), false));
  } else {
    blocked_.add(now, std::move(asked.request), std::move(asked.responder), visible());
  }
}

void Replica::take_queue(const Now& now) {
  while (!queue_.empty()) {
    const bool room = protocol_->has_room(queue_.front().request.payload.size());
    if (!room && now.mono < queue_.deadline()) return;
    WriteQueue::Write next = queue_.pop();
    if (room) {
      propose(now, {std::move(next.request), std::move(next.responder)});
    } else {
      next.responder->reply(refused_for_room(false));
    }
  }
}

void Replica::propose(const Now& now, Asked&& asked) {
  if (asked.request.payload.size() > kMaxRequestBytes) {
    asked.responder->reply(refused("the request is too large", false));
    return;
  }
  if (memory_is_full()) {
    if (state_machine_.may_need_memory(asked.request.payload)) {
      asked.responder->reply(refused(std::string(errors::kOutOfMemory), false));
      return;
    }
    if (state_machine_.runs_scripts(asked.request.payload)) forbid_growth(asked.request.payload);
  }
  if (const std::string_view command = feature_gated(asked.request.payload); !command.empty()) {
    asked.responder->reply(refuse_feature_gated(command));
    return;
  }
  if (has_stale_founders(asked.request.payload)) {
    asked.responder->reply(refused(std::string(errors::kStaleFounders), false));
    return;
  }
  stamps_.catch_up();
  if (const Duration beyond = clock().beyond_civil(); beyond > Duration{}) {
    move_absolute_expiry(asked.request.payload, beyond);
  }
  std::optional<RequestName> name;
  // Parts go a few at a time, so copies of them would queue up until nobody is answered in time.
  const bool in_parts = goes_in_parts(asked.request.payload.size());
  if (options_.repeated_writes_wait || in_parts) name = name_of(asked.request.payload);
  if (name && waits_already(*name, asked.responder)) return;
  if (in_parts) {
    large_writes_.add(now, std::move(asked.request.payload), std::move(asked.responder), name);
    return;
  }
  std::vector<BlockedClients::Awaited> awaited = blocked_.awaited_from(asked.request.payload);
  const ShardState& shards = state_machine_.shards();
  const bool is_step = shards.in_use() && step_in(asked.request.payload);
  const SlotUse use = is_step ? slot_use_of(asked.request.payload, shards) : SlotUse{};
  const ProposeResult result = protocol_->propose(now, std::move(asked.request.payload));
  if (const auto* at = std::get_if<Proposed>(&result)) {
    if (is_step) lock_queue_.on_proposed(now.mono, use, at->index);
    writes_.add(*at, std::move(asked.responder), name);
    if (!awaited.empty()) blocked_.follow(now, std::move(awaited));
    if (use.kind == SlotUse::Kind::kUnlock && blocked_.awaits_unlock()) {
      env_.observer.on_mark("a blocking command waited for a lock");
      blocked_.follow_unlocks(now);
    }
  } else {
    asked.responder->reply(not_proposed(result, protocol_->status().leader));
  }
}

// Below that level nobody could put them together.
bool Replica::goes_in_parts(std::size_t payload_bytes) const {
  return large_writes_.is_large(payload_bytes) &&
         state_machine_.feature_level() >= feature_level_of(RequestKind::kPart);
}

}  // namespace synchrodb
