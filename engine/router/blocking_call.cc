#include "engine/router/blocking_call.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "consensus/defects.h"
#include "engine/command_table/awaited.h"

namespace synchrodb {

BlockingCall::BlockingCall(Clock& clock, Fibers& fibers, Transport& transport,
                           const RetryPolicy& retry, GroupClient& group, Request& request,
                           const WaitOptions& options, bool has_waited)
    : clock_(clock),
      fibers_(fibers),
      transport_(transport),
      retry_(retry),
      group_(group),
      request_(request),
      options_(options),
      since_(clock.now()),
      until_(options.timeout == Duration{} ? kNever : since_ + options.timeout),
      accepted_(has_waited) {}

Outcome BlockingCall::run() && {
  request_.waiting = Waiting::kFirst;
  std::optional<Outcome> answer;
  do {
    answer = send_once();
  } while (!answer && is_wanted() && clock_.now() < until_);
  Outcome outcome = answer ? *std::move(answer) : end();
  group_.release_large_reply(outcome);
  return outcome;
}

std::optional<Outcome> BlockingCall::send_once() {
  if (!group_.session() || request_.session != group_.session()) {
    std::optional<Outcome> failed = group_.name(request_);
    // Once its time is out, only a request that has a name can look for elements a last time.
    const bool goes_on = accepted_ && (request_.session || clock_.now() < until_);
    if (failed) return goes_on ? std::nullopt : std::move(failed);
  }
  return judge(group_.submit_held(request_, *this));
}

std::optional<Outcome> BlockingCall::judge(Outcome outcome) {
  uncertain_ |= outcome.repeated || outcome.kind == Outcome::Kind::kUnknown;
  if (outcome.kind == Outcome::Kind::kUnknown) return std::nullopt;
  if (outcome.kind == Outcome::Kind::kFailed) {
    const bool refused = outcome.reply.is_error();
    if (!uncertain_) {
      if (refused || !(outlasts_missing_leader() || left_)) return outcome;
      return std::nullopt;
    }
    if (!refused) return std::nullopt;
    left_ = true;
    Outcome before = end();
    return before.kind == Outcome::Kind::kOk && before.reply.is_nil() ? outcome : before;
  }
  if (outcome.error == InternalError::kSessionExpired) {
    outcome = group_.conclude(std::move(outcome), Sent::kByLastCall);
    // If its only copy has met the expired session, it begins anew in another.
    return uncertain_ ? std::optional(std::move(outcome)) : std::nullopt;
  }
  if (outcome.error == InternalError::kNothingYet) {
    accepted_ = true;
    request_.waiting = Waiting::kAgain;
    return std::nullopt;
  }
  if (!outcomes::answered(outcome) || is_wanted()) return outcome;
  uncertain_ = true;  // it has popped something for a client that is gone
  return std::nullopt;
}

// A call that waits already outlasts the time without a leader. Even past its own timeout, it gets
// the whole call timeout to find the next one: the time that it was held was no search.
bool BlockingCall::outlasts_missing_leader() const {
  const Instant now = clock_.now();
  if (accepted_ && now < until_) return true;
  return released_ != kNever && now - released_ < retry_.call_timeout;
}

Outcome BlockingCall::end() {
  if (uncertain_ && defect(Defect::kGoneClientServed)) return outcomes::of(Reply::nil_array());
  if (!uncertain_) {
    // No leader has the request any more, so the log need not know. But the node that said so may
    // have been deposed.
    Outcome seen = left_ ? outcomes::of(Reply::nil_array()) : look_for_elements();
    if (seen.kind != Outcome::Kind::kOk || seen.reply.is_nil()) return seen;
  }
  request_.waiting = left_ ? Waiting::kOver : Waiting::kLast;
  Outcome outcome = group_.conclude(holder_ ? withdraw() : group_.execute_for(request_),
                                    uncertain_ ? Sent::kEarlierToo : Sent::kByLastCall);
  if (defect(Defect::kRepeatedPopCalledFailed) && !uncertain_ && !group_.session()) {
    return outcomes::give_up(std::move(outcome), false);
  }
  if (outcome.kind == Outcome::Kind::kOk && outcome.reply.is_nil())
    outcome.set_reply(Reply::nil_array());
  return outcome;
}

// As long as the request is held, it may pop for nobody. Its holder is asked first, since a removed
// node knows no leader any more.
Outcome BlockingCall::withdraw() {
  constexpr Duration kPause = milliseconds(100);
  const Instant held_until = clock_.now() + hold_time();
  while (true) {
    group_.begin_with(holder_);
    Outcome outcome = group_.execute_for(request_);
    if (outcome.kind == Outcome::Kind::kOk || clock_.now() >= held_until) return outcome;
    sleep_until(fibers_, clock_.now() + kPause);
  }
}

Outcome BlockingCall::look_for_elements() {
  const std::string payload = encode(request_);
  const std::optional<Sought> sought = sought_by(payload);
  SYNCHRODB_ASSERT(sought, "a request that waits waits for something");
  std::vector<std::string> versions{"SYNCHRODB.VERSIONS"};
  versions.insert(versions.end(), sought->keys.begin(), sought->keys.end());
  Outcome seen = group_.read(one_command(std::move(versions), sought->database));
  const auto is_absent = [](const Reply& version) { return version == Reply::integer(0); };
  if (seen.reply.kind() == Reply::Kind::kArray &&
      std::ranges::all_of(seen.reply.elements(), is_absent)) {
    return outcomes::of(Reply::nil_array());
  }
  return outcomes::conclude(std::move(seen), Sent::kNotYet);
}

Duration BlockingCall::hold_time() const {
  if (defect(Defect::kWaitEndsAtFullSeconds)) return seconds(1);
  return std::clamp(until_ - clock_.now(), Duration{}, retry_.wait_renewal);
}

bool BlockingCall::is_wanted() {
  left_ = left_ || (options_.goes_on && !options_.goes_on());
  return !left_;
}

Result<ClientReply> BlockingCall::exchange(NodeId node, ClientRequest request, Instant deadline) {
  struct Pending {
    std::shared_ptr<Event> done;
    std::optional<Result<ClientReply>> answer;
  };
  request.waited = defect(Defect::kWaiterLosesPlace) ? Duration{} : clock_.now() - since_;
  request.patience = hold_time();
  const Instant sent = clock_.now();
  // Shared with the callback, which may outlive this fiber when the fiber is cancelled.
  const auto pending = std::make_shared<Pending>();
  pending->done = options_.news != nullptr ? options_.news : std::make_shared<Event>(fibers_);
  transport_.call(node, std::move(request), deadline, [pending](Result<ClientReply> answer) {
    pending->answer.emplace(std::move(answer));
    pending->done->set();
  });
  while (!pending->answer) {
    pending->done->wait(options_.look > Duration{} ? clock_.now() + options_.look : kNever);
    if (!pending->answer && !is_wanted()) {
      holder_ = node;
      return Error{ErrorCode::kTimeout, "nobody waits for the answer any more"};
    }
  }
  // A node that does not lead says so at once. A late redirect comes from one that has stepped
  // down, and must leave time to find the next leader however short the call timeout is.
  const Duration late = std::min(retry_.backoff_max, retry_.call_timeout / 2);
  const Result<ClientReply>& answer = *pending->answer;
  if (answer && answer.value().status == ClientReply::Status::kNotLeader &&
      clock_.now() - sent > late && !defect(Defect::kHandOverFailsWaiter)) {
    accepted_ = true;
    released_ = clock_.now();
  }
  return std::move(*pending->answer);
}

}  // namespace synchrodb
