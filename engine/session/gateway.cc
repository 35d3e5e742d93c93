#include "engine/session/gateway.h"

#include <algorithm>
#include <utility>

#include "engine/client/yielding_turns.h"
#include "engine/env/sync.h"
#include "engine/kv/errors.h"
#include "engine/kv/feature_level.h"

namespace synchrodb {

namespace {

// Until the first leader of a new cluster knows what every member knows.
constexpr Duration kFirstMoments = seconds(2);

bool answered_with(const Outcome& outcome, std::string_view error) {
  return outcome.reply.is_error() && outcome.reply.text() == error;
}

}  // namespace

class Gateway::Lease {
 public:
  // `first`: whom the client asks first.
  Lease(Gateway& gateway, NodeId first) : gateway_(gateway) {
    if (gateway_.idle_.empty()) {
      ClientOptions options;
      options.group = gateway_.options_.group;
      options.attempt_timeout = gateway_.options_.attempt_timeout;
      options.read_attempt_timeout = gateway_.options_.read_attempt_timeout;
      options.call_timeout = gateway_.options_.command_timeout;
      options.patience_growth = 2;
      options.overload_patience = gateway_.options_.overload_patience;
      options.wait_renewal = gateway_.options_.wait_renewal;
      client_ =
          std::make_unique<Client>(gateway_.clock_, gateway_.fibers_, gateway_.transport_,
                                   gateway_.random_, options, std::vector<NodeId>{gateway_.self_});
      ++gateway_.made_;
    } else {
      client_ = std::move(gateway_.idle_.back());
      gateway_.idle_.pop_back();
    }
    client_->begin_with(first);
    client_->limit_replies(gateway_.options_.max_forwarded_elements, gateway_.self_);
  }
  ~Lease() { gateway_.idle_.push_back(std::move(client_)); }
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

  Client* operator->() { return client_.get(); }
  // The next calls get from the leader whatever fits a frame.
  void lift_limit() {
    client_->begin_with(gateway_.leader_or_self());
    client_->limit_replies(0, gateway_.self_);
  }

 private:
  Gateway& gateway_;
  std::unique_ptr<Client> client_;
};

Gateway::Gateway(Clock& clock, Fibers& fibers, Transport& transport, RandomStream& random,
                 NodeId self, std::function<NodeId()> leader, GatewayOptions options)
    : clock_(clock),
      fibers_(fibers),
      transport_(transport),
      random_(random),
      self_(self),
      leader_(std::move(leader)),
      options_(std::move(options)) {}

// Without a leader, the node itself: it knows of one as soon as anybody does.
NodeId Gateway::leader_or_self() const {
  const NodeId leader = leader_();
  return leader ? leader : self_;
}

Outcome Gateway::counted(Outcome outcome) {
  if (outcome.kind != Outcome::Kind::kOk && outcome.overloaded) ++overloaded_;
  return outcome;
}

std::string_view Gateway::held_back_at(Index index, const std::string& payload) {
  const StateMachine* state = state_at(index, options_.command_timeout);
  if (state == nullptr) return {};
  all_in_force_ = state->feature_level() >= kFeatureLevel;
  return state->held_back(payload);
}

std::optional<Outcome> Gateway::held_back(const std::string& payload) {
  if (all_in_force_ || held_back_at(Index{}, payload).empty()) return std::nullopt;
  // This node may have been down, and what is new in force by now. In a new cluster it is within
  // moments.
  if (first_held_back_ == kNever) first_held_back_ = clock_.now();
  while (true) {
    Outcome seen = Lease(*this, leader_or_self())->read({"DBSIZE"}, ReadConsistency::kLinearizable);
    if (seen.kind == Outcome::Kind::kOk) {
      const std::string_view command = held_back_at(seen.index, payload);
      if (command.empty()) return std::nullopt;
      seen.reply = Reply::error(errors::held_back(command));
    }
    if (seen.kind != Outcome::Kind::kOk || clock_.now() - first_held_back_ >= kFirstMoments) {
      seen.kind = Outcome::Kind::kFailed;
      return seen;
    }
    sleep_until(fibers_, clock_.now() + milliseconds(50));
  }
}

std::optional<Outcome> Gateway::held_back(const Request& request) {
  return all_in_force_ ? std::nullopt : held_back(encode(request));
}

const StateMachine* Gateway::state_at(Index index, Duration patience) {
  if (!options_.state) return nullptr;
  const Instant deadline = clock_.now() + patience;
  while (true) {
    const StateMachine* state = options_.state();
    if (state != nullptr && state->applied() >= index) return state;
    if (clock_.now() >= deadline) return nullptr;
    sleep_until(fibers_, clock_.now() + milliseconds(1));
  }
}

Outcome Gateway::read(const std::string& request, ReadConsistency consistency) {
  if (consistency == ReadConsistency::kStale) {
    return counted(Lease(*this, self_)->read_request(request, consistency));
  }
  if (std::optional<Outcome> refused = held_back(request)) return *std::move(refused);
  Lease client(*this, leader_or_self());
  Outcome outcome;
  // If this node lags, the leader is asked for the whole reply. One that fits no frame is worth a
  // longer wait.
  for (const Duration patience : {options_.attempt_timeout, options_.command_timeout}) {
    outcome = counted(client->read_request(request, consistency));
    if (!answered_with(outcome, errors::kReplyTooLarge) || client->last_asked() == self_) break;
    if (auto here = read_here(client, request, outcome.index, patience)) return *std::move(here);
    client.lift_limit();
  }
  return outcome;
}

// A state that is at least as new as the one that the leader read is as linearizable.
std::optional<Outcome> Gateway::read_here(Lease& client, const std::string& request, Index index,
                                          Duration patience) {
  const auto ask = [&](const std::string& payload) -> std::optional<Outcome> {
    client->begin_with(self_);
    Outcome seen = client->read_request(payload, ReadConsistency::kStale);
    if (seen.kind != Outcome::Kind::kOk || seen.index < index) return std::nullopt;
    return seen;
  };
  const Instant deadline = clock_.now() + patience;
  for (Duration pause = milliseconds(1); !ask(encode_command({"DBSIZE"})); pause = pause * 2) {
    if (clock_.now() >= deadline) return std::nullopt;
    sleep_until(fibers_, std::min(deadline, clock_.now() + pause));
  }
  return ask(request);
}

// Sessions are part of the state on every node, and so are the replies in them.
std::optional<Reply> Gateway::cached_reply(const Outcome& written, Duration patience) {
  const StateMachine* state = state_at(written.index, patience);
  const EncodedReply* cached =
      state != nullptr ? state->reply_to(written.session, written.sequence) : nullptr;
  if (cached == nullptr) return std::nullopt;
  YieldingTurns turns(clock_, fibers_);
  return EncodedReply(*cached).decode(&turns);  // a copy: the session may change meanwhile
}

Outcome Gateway::with_whole_reply(Lease& client, const Request& request, Outcome outcome) {
  if (!answered_with(outcome, errors::kWriteReplyTooLarge)) return outcome;
  std::optional<Reply> whole = cached_reply(outcome, options_.attempt_timeout);
  if (!whole) {
    // This node lags. The leader answers a repetition from the session.
    client.lift_limit();
    Outcome again = client->execute_for(request);
    if (answered_with(again, errors::kWriteReplyTooLarge)) {
      whole = cached_reply(outcome, options_.command_timeout).value_or(again.reply);
    } else if (again.kind == Outcome::Kind::kOk && !again.reply.is_error()) {
      whole = std::move(again.reply);
    }
  }
  // The write was executed, so an error of the repetition must not pass for its reply.
  if (!whole) outcome.kind = Outcome::Kind::kUnknown;
  outcome.reply = std::move(whole).value_or(Reply::nil());
  return outcome;
}

Outcome Gateway::write(Request& request) {
  if (std::optional<Outcome> refused = held_back(request)) return *std::move(refused);
  Lease client(*this, leader_or_self());
  return with_whole_reply(client, request, counted(client->execute(request)));
}

Outcome Gateway::wait(Request& request, Patience patience) {
  if (std::optional<Outcome> refused = held_back(request)) return *std::move(refused);
  Lease client(*this, leader_or_self());
  client.lift_limit();  // Client::wait looks into the replies
  return with_whole_reply(client, request, counted(client->wait(request, std::move(patience))));
}

Outcome Gateway::write_for(Request request) {
  if (std::optional<Outcome> refused = held_back(request)) return *std::move(refused);
  Lease client(*this, leader_or_self());
  return with_whole_reply(client, request, counted(client->execute_for(request)));
}

}  // namespace synchrodb
