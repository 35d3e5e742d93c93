// Writes in a session that a program of the typed API has opened and numbers, in a cluster of
// several groups. The protocol is in engine/sharding/README.md.
//
// Any number of clients may work on one write at once, and any of them may die at any point.
#include <utility>
#include <vector>

#include "engine/command_table/routing.h"
#include "engine/requests/errors.h"
#include "engine/router/client.h"
#include "engine/router/retry.h"

namespace synchrodb {
namespace {

// A place whose forwarding address counts more than `moves` stays, and answers with that address.
Request closing(SessionId session, std::uint64_t moves) {
  Request request;
  request.kind = RequestKind::kCloseSession;
  request.session = session;
  request.sequence = moves;
  return request;
}

std::optional<SessionPlace> address_in(const Outcome& outcome) {
  return outcome.refusal ? SessionPlace::in(*outcome.refusal) : std::nullopt;
}

}  // namespace

class Client::NamedWrite {
 public:
  NamedWrite(Client& client, const Request& request)
      : client_(client),
        request_(request),
        scope_(routing_scope_of(request)),
        home_{.session = request.session},
        place_(
            client.routes().sessions.find(request.session, client.clock_.now()).value_or(home_)) {}

  Outcome run() {
    if (scope_.kind != RoutingScope::Kind::kKeys) {
      return outcomes::failed("CROSSSLOT with several groups, a named write must name its keys");
    }
    std::optional<Outcome> outcome;
    while (!outcome) outcome = judge(attempt());
    outcome->repeated = outcome->repeated || repeated_;
    return outcomes::conclude(*std::move(outcome), lost_ ? Sent::kEarlierToo : Sent::kByLastCall);
  }

 private:
  Outcome attempt() {
    if (request_.sequence < place_.first)
      return outcomes::of(error_reply(InternalError::kStaleSequence));
    KeysByGroup keys = client_.routes().keys_by_group(scope_);
    const GroupId group = keys.empty() ? place_.group : keys.rbegin()->first;
    const bool commits = keys.size() > 1;
    const bool stays = group == place_.group && !commits && !refused_ &&
                       !place_.is_reserved_for(request_.sequence);
    if (std::optional<Outcome> other = stays ? std::nullopt : move_to(group, commits)) {
      return *std::move(other);
    }
    Request named = request_;
    named.session = place_.session;
    return commits ? client_.commit_over_groups(named, std::move(keys), Naming::kByCaller)
                   : client_.group(group).execute_for(named);
  }

  // Nothing: it is worth another attempt.
  std::optional<Outcome> judge(Outcome outcome) {
    if (outcome.kind != Outcome::Kind::kOk) return outcome;
    bool goes_on = false;
    if (outcome.error == InternalError::kSessionExpired) {
      repeated_ = repeated_ || outcome.repeated;
      // A place is closed once the session's first one knows of a later one.
      if (place_ == home_ || place_ == lost_) return outcome;
      lost_ = place_;
      go_to(home_);
      goes_on = retry_.in_time();
    } else if (const std::optional<SessionPlace> address = address_in(outcome)) {
      go_to(*address);
      goes_on =
          address->is_reserved_for(request_.sequence) ? retry_.pause_for_rival() : retry_.in_time();
    } else if (outcome.refusal) {
      refused_ = true;
      goes_on = retry_.goes_on(*outcome.refusal, request_);
    } else {
      return outcome;
    }
    return goes_on ? std::nullopt : std::optional(outcomes::refused_too_long());
  }

  // Nothing: the session is in a new place in that group. Otherwise what its old place has to say:
  // the write's reply, a forwarding address, or an error.
  std::optional<Outcome> move_to(GroupId group, bool for_commit) {
    Request open;
    open.kind = RequestKind::kOpenSession;
    Outcome opened = client_.group(group).execute_for(open);
    if (!outcomes::answered(opened)) return outcomes::conclude(std::move(opened), Sent::kNotYet);
    const SessionPlace next{group, SessionId{static_cast<std::uint64_t>(opened.reply.number())},
                            place_.moves + 1, request_.sequence, for_commit};
    Outcome told = leave_address(place_, next);
    if (told.kind == Outcome::Kind::kUnknown)
      return outcomes::conclude(std::move(told), Sent::kNotYet);
    if (address_in(told) != next) {
      // An earlier attempt may have left this address, and later writes may have followed it.
      const bool maybe_in_use = told.repeated && told.error == InternalError::kStaleSequence;
      if (!maybe_in_use) close(next);
      if (place_.is_reserved_for(request_.sequence) && outcomes::decided(told)) {
        told.set_reply(Reply(told.reply.elements().front()));
      }
      return told;
    }
    if (place_ != home_ && tell_home(next)) close(place_);
    go_to(next);
    return std::nullopt;
  }

  // False: the way from the first place may still lead through the old one. A leader answers a
  // request whose name is already in its log with that entry's reply, which may be an old address.
  bool tell_home(const SessionPlace& next) {
    const std::optional<SessionPlace> known = address_in(leave_address(home_, next));
    return known && known->moves >= next.moves;
  }

  Outcome leave_address(const SessionPlace& at, const SessionPlace& address) {
    Request request = one_command(shard_command(shard_ops::MoveSession{address}));
    request.session = at.session;
    request.sequence = request_.sequence;
    return client_.group(at.group).execute_for(request);
  }

  // If this is lost, the place is evicted in time.
  void close(const SessionPlace& place) {
    client_.group(place.group).post(closing(place.session, place.moves + 1));
  }

  void go_to(const SessionPlace& place) {
    place_ = place;
    refused_ = false;
    client_.routes().sessions.learn(request_.session, place);
  }

  Client& client_;
  const Request& request_;
  const RoutingScope scope_;
  const SessionPlace home_;
  SessionPlace place_;
  bool refused_ = false;   // the write's name is used up at `place_`
  bool repeated_ = false;  // a place may have executed an attempt before it expired
  // A place that was gone, and may have executed the write before.
  std::optional<SessionPlace> lost_;
  Retry retry_{client_};
};

Outcome Client::execute_for(const Request& request) {
  const Send send = [&request](GroupClient& one) { return one.execute_for(request); };
  if (request.kind == RequestKind::kCloseSession) return close_for(request.session);
  if (request.kind != RequestKind::kExecute) return send(group(kMetaGroup));
  if (std::optional<Outcome> outcome = ask_only_group(send)) return *std::move(outcome);
  return NamedWrite(*this, request).run();
}

// From the last place back to the first: any request may be sent again, here or by the caller, and
// must still find the way to the place that executes writes.
Outcome Client::close_for(SessionId session) {
  routes().sessions.forget(session);
  std::vector<SessionPlace> way{SessionPlace{.group = kMetaGroup, .session = session}};
  std::uint64_t gone = 0;  // the moves of the place that was closed last
  while (true) {
    const SessionPlace place = way.back();
    Outcome outcome = group(place.group).execute_for(closing(place.session, gone));
    if (const std::optional<SessionPlace> address = address_in(outcome)) {
      way.push_back(*address);
      continue;
    }
    // "Not executed" would promise that the session still takes writes.
    if (gone > 0) outcome = outcomes::conclude(std::move(outcome), Sent::kEarlierToo);
    way.pop_back();
    if (way.empty() || !outcomes::answered(outcome)) return outcome;
    gone = place.moves;
  }
}

}  // namespace synchrodb
