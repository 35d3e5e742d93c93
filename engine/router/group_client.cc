#include "engine/router/group_client.h"

#include <algorithm>
#include <utility>

#include "consensus/defects.h"
#include "engine/commands/table/awaited.h"
#include "engine/env/sync.h"
#include "engine/placement/refusal.h"
#include "engine/requests/encoded_reply.h"
#include "engine/requests/errors.h"
#include "engine/requests/large_replies.h"
#include "engine/requests/large_requests.h"
#include "engine/requests/reply_limit.h"
#include "engine/router/yielding_budget.h"

namespace synchrodb {
namespace {

bool needs_fresh_state(const ClientRequest& request) {
  return request.kind == ClientRequest::Kind::kRead ||
         request.kind == ClientRequest::Kind::kLeaseRead;
}

}  // namespace

GroupClient::GroupClient(Clock& clock, Fibers& fibers, Transport& transport, RandomStream& random,
                         GroupId group, const ClientOptions& options, std::vector<NodeId> nodes)
    : clock_(clock),
      fibers_(fibers),
      transport_(transport),
      random_(random),
      group_(group),
      retry_(options.retry),
      preferred_(options.preferred),
      nodes_(std::move(nodes)) {
  SYNCHRODB_ASSERT(!nodes_.empty(), "a client knows at least one node");
  turn_ = random_.below(nodes_.size());
}

Outcome GroupClient::read_request(std::string payload, ReadConsistency consistency,
                                  Instant latest) {
  if (std::optional<Outcome> failed = too_large(payload)) return *failed;
  ClientRequest request;
  request.group = group_;
  request.payload = std::move(payload);
  switch (consistency) {
    case ReadConsistency::kLinearizable:
      request.kind = ClientRequest::Kind::kRead;
      break;
    case ReadConsistency::kLease:
      request.kind = ClientRequest::Kind::kLeaseRead;
      break;
    case ReadConsistency::kStale:
      request.kind = ClientRequest::Kind::kStaleRead;
      break;
  }
  return call(request, Repeat::kHarmless, std::min(latest, clock_.now() + retry_.call_timeout));
}

Outcome GroupClient::execute(Request& request, Duration lock_patience) {
  const Instant deadline = clock_.now() + retry_.call_timeout;
  if (std::optional<Outcome> failed = name(request, deadline)) return *std::move(failed);
  return execute_named(request, deadline, lock_patience);
}

std::optional<Outcome> GroupClient::name(Request& request) {
  return name(request, clock_.now() + retry_.call_timeout);
}

Outcome GroupClient::execute_named(Request& request) {
  return execute_named(request, clock_.now() + retry_.call_timeout);
}

std::optional<Outcome> GroupClient::name(Request& request, Instant deadline) {
  if (!session_) {
    Outcome opened = open_session(deadline);
    if (!session_) {
      opened.kind = Outcome::Kind::kFailed;  // of the request, whatever became of the session
      return opened;
    }
  }
  request.session = session_;
  request.sequence = ++sequence_;
  return std::nullopt;
}

Outcome GroupClient::execute_named(Request& request, Instant deadline, Duration lock_patience) {
  Outcome outcome = submit(request, deadline, lock_patience);
  if (defect(Defect::kRepeatedAsNewRequest) && outcome.kind == Outcome::Kind::kUnknown) {
    request.sequence = ++sequence_;
    outcome = submit(request, clock_.now() + retry_.call_timeout);
  }
  conclude(outcome, false);
  release_large_reply(outcome);
  return outcome;
}

// A write of this client's session is certainly not executed only if every copy of it was refused:
// those of its last call, which is what kFailed says, and of earlier calls (not `in_doubt`). An
// expired session refuses nothing: it has forgotten what it executed.
void GroupClient::conclude(Outcome& outcome, bool in_doubt) {
  const bool expired =
      outcome.kind == Outcome::Kind::kOk && outcome.error == InternalError::kSessionExpired;
  if (expired && !defect(Defect::kForgottenSessionKept)) session_ = SessionId{};
  if (expired || (in_doubt && outcome.kind == Outcome::Kind::kFailed)) {
    outcome.kind = Outcome::Kind::kUnknown;
  }
}

// Every replica keeps a session's last reply until its next request, which may never come. An empty
// transaction takes the place of a large one. Nobody waits for it: if it is lost, the reply stays.
void GroupClient::release_large_reply(const Outcome& outcome) {
  constexpr std::size_t kKeptBytes = std::size_t{16} << 10;
  if (outcome.kind != Outcome::Kind::kOk || !session_ || !leader_) return;
  if (!is_large(outcome.reply) && bytes_of(outcome.reply) <= kKeptBytes) return;
  Request empty;
  empty.transaction = true;
  empty.session = session_;
  empty.sequence = ++sequence_;
  post(empty);
}

void GroupClient::post(const Request& request) {
  if (!leader_) return;
  ClientRequest posted;
  posted.kind = ClientRequest::Kind::kWrite;
  posted.group = group_;
  posted.payload = encode(request);
  transport_.call(leader_, std::move(posted), clock_.now() + retry_.call_timeout,
                  [](const Result<ClientReply>&) {});
}

// ---- waiting -----------------------------------------------------------------------------------

Outcome GroupClient::wait(Request& request, Patience patience) {
  const Instant now = clock_.now();
  const Instant until = patience.timeout == Duration{} ? kNever : now + patience.timeout;
  wait_ = Wait{std::move(patience), now, until};
  request.waiting = Waiting::kFirst;
  std::optional<Outcome> answer;
  do {
    answer = wait_once(request);
  } while (!answer && somebody_waits() && clock_.now() < until);
  Outcome outcome = answer ? *std::move(answer) : end_wait(request);
  release_large_reply(outcome);
  return outcome;
}

bool GroupClient::somebody_waits() {
  wait_->left = wait_->left || (wait_->patience.goes_on && !wait_->patience.goes_on());
  return !wait_->left;
}

// Nothing: it has found nothing yet.
std::optional<Outcome> GroupClient::wait_once(Request& request) {
  if (!session_) {
    Outcome opened = open_session(clock_.now() + retry_.call_timeout);
    opened.kind = Outcome::Kind::kFailed;
    if (!session_) return wait_->accepted ? std::nullopt : std::optional(std::move(opened));
  }
  if (request.session != session_) {
    request.session = session_;
    request.sequence = ++sequence_;
  }
  ClientRequest asked;
  asked.kind = ClientRequest::Kind::kWait;
  asked.group = group_;
  asked.payload = encode(request);
  if (std::optional<Outcome> failed = too_large(asked.payload, kMaxWaitBytes)) return failed;
  Outcome outcome = call(asked, Repeat::kUntilCertain, clock_.now() + retry_.call_timeout);
  outcome.session = request.session;
  outcome.sequence = request.sequence;
  return judge_wait(request, std::move(outcome));
}

std::optional<Outcome> GroupClient::judge_wait(Request& request, Outcome outcome) {
  Wait& wait = *wait_;
  wait.uncertain |= outcome.repeated || outcome.kind == Outcome::Kind::kUnknown;
  if (outcome.kind == Outcome::Kind::kUnknown) return std::nullopt;
  if (outcome.kind == Outcome::Kind::kFailed) {
    const bool refused = outcome.reply.is_error();
    if (!wait.uncertain) {
      // Whoever waits already outlasts the time without a leader.
      const bool goes_on = wait.accepted && clock_.now() < wait.until;
      if (refused || !(goes_on || wait.left)) return outcome;
      return std::nullopt;
    }
    if (!refused) return std::nullopt;
    wait.left = true;
    Outcome before = end_wait(request);
    return before.kind == Outcome::Kind::kOk && before.reply.is_nil() ? outcome : before;
  }
  if (outcome.error == InternalError::kSessionExpired) {
    conclude(outcome, wait.uncertain);
    // If its only copy has met the expired session, it begins anew in another.
    return wait.uncertain ? std::optional(std::move(outcome)) : std::nullopt;
  }
  if (outcome.error == InternalError::kNothingYet) {
    wait.accepted = true;
    request.waiting = Waiting::kAgain;
    return std::nullopt;
  }
  if (outcome.reply.is_error() || outcome.refusal || somebody_waits()) return outcome;
  wait.uncertain = true;  // it has taken something, for nobody
  return std::nullopt;
}

// Afterwards it is certain that the request takes nothing any more.
Outcome GroupClient::end_wait(Request& request) {
  const bool certain = !wait_->uncertain;
  if (!certain && defect(Defect::kGoneClientServed)) return nothing();
  if (certain) {
    // No leader has the request any more, so the log need not know. But the one that said so may
    // have been the leader no longer.
    Outcome seen = wait_->left ? nothing() : look_for_elements(request);
    if (seen.kind != Outcome::Kind::kOk || seen.reply.is_nil()) return seen;
  }
  request.waiting = wait_->left ? Waiting::kOver : Waiting::kLast;
  Outcome outcome = submit(request, clock_.now() + retry_.call_timeout);
  conclude(outcome, !certain);
  if (defect(Defect::kRepeatedPopCalledFailed) && certain && !session_) {
    outcome.kind = Outcome::Kind::kFailed;
  }
  if (outcome.kind == Outcome::Kind::kOk && outcome.reply.is_nil()) {
    outcome.set_reply(Reply::nil_array());
  }
  return outcome;
}

Outcome GroupClient::nothing() {
  Outcome outcome;
  outcome.kind = Outcome::Kind::kOk;
  outcome.set_reply(Reply::nil_array());
  return outcome;
}

// Nil: none of the keys is there.
Outcome GroupClient::look_for_elements(const Request& request) {
  const std::string payload = encode(request);
  const std::optional<Sought> sought = sought_by(payload);
  SYNCHRODB_ASSERT(sought, "a request that waits waits for something");
  std::vector<std::string> versions{"SYNCHRODB.VERSIONS"};
  versions.insert(versions.end(), sought->keys.begin(), sought->keys.end());
  Outcome seen = read_request(encode(one_command(std::move(versions), sought->database)),
                              ReadConsistency::kLinearizable);
  if (seen.kind != Outcome::Kind::kOk) {
    seen.kind = Outcome::Kind::kFailed;
  } else if (seen.reply.kind() == Reply::Kind::kArray) {
    const std::vector<Reply>& found = seen.reply.elements();
    const bool none = std::all_of(found.begin(), found.end(),
                                  [](const Reply& one) { return one == Reply::integer(0); });
    if (none) return nothing();
  }
  return seen;
}

// A request that waits says how long it has done so, each time that it is sent.
ClientRequest GroupClient::to_be_sent(NodeId node, const ClientRequest& request,
                                      Instant deadline) const {
  ClientRequest copy = request;
  if (node != home_) copy.max_elements = max_elements_;
  // A write that waits for a lock must be refused before it is given up: otherwise its outcome is
  // unknown, and a prepare may leave a lock behind.
  if (copy.kind == ClientRequest::Kind::kWrite && copy.patience == Duration{}) {
    copy.patience = std::max((deadline - clock_.now()) / 2, nanoseconds(1));
  }
  if (copy.kind != ClientRequest::Kind::kWait) return copy;
  copy.waited = clock_.now() - wait_->since;
  copy.patience = extra_time(request);
  return copy;
}

std::optional<Outcome> GroupClient::too_large(const std::string& payload, std::size_t most) {
  if (payload.size() <= most) return std::nullopt;
  Outcome failed;
  failed.kind = Outcome::Kind::kFailed;
  failed.set_reply(Reply::error("ERR the request is too large: " + std::to_string(payload.size()) +
                   " bytes of at most " + std::to_string(most) + "); nothing was executed");
  return failed;
}

Outcome GroupClient::execute_for(const Request& request) {
  SYNCHRODB_ASSERT(request.session || request.kind != RequestKind::kExecute,
                   "without a session a repetition would be executed again");
  return submit(request, clock_.now() + retry_.call_timeout);
}

Outcome GroupClient::submit(const Request& request, Instant deadline, Duration lock_patience) {
  ClientRequest call_request;
  call_request.kind = ClientRequest::Kind::kWrite;
  call_request.group = group_;
  call_request.patience = lock_patience;
  YieldingBudget budget(clock_, fibers_);
  call_request.payload = encode_in_turns(request, &budget);
  if (std::optional<Outcome> failed = too_large(call_request.payload)) return *failed;
  const bool session = request.kind == RequestKind::kOpenSession;
  Outcome outcome =
      call(call_request, session ? Repeat::kHarmless : Repeat::kUntilCertain, deadline);
  outcome.session = request.session;
  outcome.sequence = request.sequence;
  return outcome;
}

Outcome GroupClient::open_session(Instant deadline) {
  Request open;
  open.kind = RequestKind::kOpenSession;
  // Opening one too many is harmless: it is evicted in time.
  Outcome outcome = submit(open, deadline);
  if (outcome.kind == Outcome::Kind::kOk && outcome.reply.kind() == Reply::Kind::kInteger) {
    session_ = SessionId{static_cast<std::uint64_t>(outcome.reply.number())};
    sequence_ = 0;
  }
  return outcome;
}

Outcome GroupClient::change(const ConfigurationChange& change) {
  ClientRequest request;
  request.kind = ClientRequest::Kind::kChange;
  request.group = group_;
  request.change = change;
  return call(request, Repeat::kNotAtAll, clock_.now() + retry_.call_timeout);
}

Outcome GroupClient::transfer(NodeId target) {
  ClientRequest request;
  request.kind = ClientRequest::Kind::kTransfer;
  request.group = group_;
  request.target = target;
  return call(request, Repeat::kNotAtAll, clock_.now() + retry_.call_timeout);
}

Outcome GroupClient::call(const ClientRequest& request, Repeat repeat, Instant deadline) {
  // How long somebody waits says nothing of how long a leader may be sought.
  const bool waits = request.kind == ClientRequest::Kind::kWait;
  const Duration extra = extra_time(request);
  if (!waits) deadline = deadline + extra;
  Duration patience = retry_.first_timeout(needs_fresh_state(request)) + extra;
  Backoff backoff(clock_, fibers_, random_, retry_, deadline);
  bool maybe_executed = false;
  Outcome outcome;
  outcome.group = group_;
  Instant overloaded_since = kNever;
  bool first = true;
  for (Instant now = clock_.now(); now < deadline; now = clock_.now(), first = false) {
    const NodeId node = next_node(first, request);
    const Instant until = waits ? now + patience : std::min(deadline, now + patience);
    Result<ClientReply> answer = attempt(node, request, until);
    if (!answer) {
      const bool timed_out = answer.error().code == ErrorCode::kTimeout;
      if (!timed_out || !defect(Defect::kSilentLeaderAskedAgain)) leader_ = NodeId{};
      maybe_executed |=
          answer.error().code != ErrorCode::kUnavailable && !defect(Defect::kTimeoutCalledFailure);
      if (timed_out) {
        patience = patience * retry_.timeout_growth;
      }
    } else if (answer.value().status == ClientReply::Status::kOk) {
      leader_ = node;
      ClientReply& reply = answer.value();
      outcome.kind = Outcome::Kind::kOk;
      outcome.set_reply(std::move(reply.reply));
      outcome.term = reply.term;
      outcome.index = reply.index;
      outcome.repeated = maybe_executed;
      return outcome;
    } else if (!maybe_executed &&
               is_refused_before_the_log(internal_error_in(answer.value().why))) {
      // Trying again makes no room, and upgrades nobody.
      leader_ = node;
      outcome.kind = Outcome::Kind::kFailed;
      outcome.set_reply(Reply::error(std::move(answer.value().why)));
      return outcome;
    } else {
      maybe_executed |= answer.value().status == ClientReply::Status::kUnknown;
      outcome.why = std::move(answer.value().why);
      outcome.overloaded = answer.value().status == ClientReply::Status::kOverloaded;
      if (!outcome.overloaded) overloaded_since = kNever;
      if (outcome.overloaded && overloaded_since == kNever) overloaded_since = clock_.now();
      const NodeId hint = answer.value().leader;
      const bool useful = hint && hint != node && (first || leader_ != hint);
      leader_ = hint == node ? NodeId{} : hint;
      if (useful && (!waits || somebody_waits())) continue;
    }
    if (maybe_executed && repeat == Repeat::kNotAtAll) break;
    // The news that the client has left may have come with the answer, and does not come again.
    if (waits && !somebody_waits()) break;
    // What may have been executed must be asked for until that is certain.
    const bool out_of_patience =
        outcome.overloaded && clock_.now() - overloaded_since >= retry_.overload_timeout;
    if (out_of_patience && (!maybe_executed || repeat == Repeat::kHarmless)) break;
    backoff.pause_for_leader();
  }
  outcome.kind = maybe_executed ? Outcome::Kind::kUnknown : Outcome::Kind::kFailed;
  return outcome;
}

Duration GroupClient::extra_time(const ClientRequest& request) const {
  if (request.kind == ClientRequest::Kind::kWait) {
    return std::clamp(wait_->until - clock_.now(), Duration{}, retry_.wait_renewal);
  }
  constexpr std::uint64_t kFree = 1 << 20;
  const std::uint64_t bytes = request.payload.size();
  return bytes <= kFree ? Duration{} : retry_.time_to_send(bytes - kFree);
}

Result<ClientReply> GroupClient::attempt(NodeId node, const ClientRequest& request,
                                         Instant deadline) {
  Result<ClientReply> answer = exchange(node, request, deadline);
  if (!answer || answer.value().reply_bytes == 0) return answer;
  return with_all_pieces(node, std::move(answer).value(),
                         retry_.first_timeout(needs_fresh_state(request)));
}

Result<ClientReply> GroupClient::with_all_pieces(NodeId node, ClientReply first,
                                                 Duration patience) {
  // The request was executed, whatever goes wrong here: it counts as a reply that never came.
  const Error lost{ErrorCode::kTimeout, "a piece of the reply is missing"};
  ClientRequest next;
  next.kind = ClientRequest::Kind::kReplyPiece;
  next.group = group_;
  next.reply_id = first.reply_id;
  std::string bytes;
  bytes.reserve(std::min<std::uint64_t>(first.reply_bytes, kMaxReplyBytes));
  for (Reply piece = std::move(first.reply);;) {
    if (piece.kind() != Reply::Kind::kBulk || piece.text().empty()) return lost;
    bytes += piece.text();
    if (bytes.size() >= first.reply_bytes) break;
    next.reply_offset = bytes.size();
    Result<ClientReply> more =
        exchange(node, next, clock_.now() + patience + retry_.time_to_send(piece.text().size()));
    if (!more) return lost;
    piece = std::move(more.value().reply);
  }
  YieldingBudget budget(clock_, fibers_);
  Result<Reply> whole = decode_reply(bytes, &budget);
  if (!whole) return lost;
  first.reply = std::move(whole).value();
  return first;
}

Result<ClientReply> GroupClient::exchange(NodeId node, const ClientRequest& request,
                                          Instant deadline) {
  // A large request is copied here and there; each copy has a turn of its own.
  constexpr std::size_t kLarge = 1 << 20;
  if (request.payload.size() >= kLarge) sleep_until(fibers_, clock_.now());
  if (request.kind == ClientRequest::Kind::kWait) return exchange_wait(node, request, deadline);
  return transport_.call_and_wait(fibers_, node, to_be_sent(node, request, deadline), deadline);
}

// Ends early if its client leaves.
Result<ClientReply> GroupClient::exchange_wait(NodeId node, const ClientRequest& request,
                                               Instant deadline) {
  struct Call {
    std::shared_ptr<Event> done;
    std::optional<Result<ClientReply>> answer;
  };
  const Patience& patience = wait_->patience;
  // Shared with the callback, which may outlive this fiber when the fiber is cancelled.
  const auto state = std::make_shared<Call>();
  state->done = patience.news != nullptr ? patience.news : std::make_shared<Event>(fibers_);
  transport_.call(node, to_be_sent(node, request, deadline), deadline,
                  [state](Result<ClientReply> answer) {
                    state->answer.emplace(std::move(answer));
                    state->done->set();
                  });
  while (!state->answer) {
    state->done->wait(patience.look > Duration{} ? clock_.now() + patience.look : kNever);
    if (!state->answer && !somebody_waits()) {
      return Error{ErrorCode::kTimeout, "nobody waits for the answer any more"};
    }
  }
  return std::move(*state->answer);
}

NodeId GroupClient::next_node(bool first, const ClientRequest& request) {
  const bool choosy = needs_fresh_state(request) || request.kind == ClientRequest::Kind::kChange;
  if (first && choosy && preferred_) return preferred_;
  if (leader_) return leader_;
  turn_ = (turn_ + 1) % nodes_.size();
  return nodes_[turn_];
}

}  // namespace synchrodb
