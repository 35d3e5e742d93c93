#include "sim/operators/session_drill.h"

#include "engine/base/numbers.h"
#include "sim/base/marks.h"

namespace synchrodb::sim {
namespace {

constexpr std::uint64_t kCountersOfASession = 4;

std::string text_of(const Request& request) {
  return "write " + std::to_string(request.sequence) + " of session " +
         std::to_string(request.session.value);
}

}  // namespace

void SessionDrill::write(Client& client) {
  if (!request_.session) return open(client);
  const bool is_new = !pending_ || random_.chance(1, 3);
  const bool too_late = is_new && request_.session == closed_;
  if (is_new) draw_next();
  const Outcome outcome = send(client, request_);
  SOMETIMES(too_late, "a write began after its session was closed");
  if (outcome.error == InternalError::kSessionExpired) request_ = {};
  if (!compare(request_, outcome)) return;
  if (too_late && !evicts_) {
    wrong_(text_of(request_) + " was executed after the session was closed");
  }
  SOMETIMES(outcome.group != kMetaGroup, "a session followed its write to another group");
  pending_ = false;
  judge(outcome.reply);
  settle(client);
}

void SessionDrill::repeat(Client& client) {
  const Request copy = request_;
  if (copy.sequence > 0) compare(copy, send(client, copy));
}

void SessionDrill::close(Client& client) {
  Request request;
  request.kind = RequestKind::kCloseSession;
  request.session = request_.session;
  if (!request.session) return;
  asked_to_close_.insert(request.session);
  const Outcome outcome = client.execute_for(request);
  if (outcome.kind == Outcome::Kind::kOk && outcome.reply == Reply::ok()) closed_ = request.session;
}

// Writes of an earlier session may still take effect, so each has its own counters.
void SessionDrill::open(Client& client) {
  Request request;
  request.kind = RequestKind::kOpenSession;
  const Outcome opened = client.execute_for(request);
  if (opened.kind != Outcome::Kind::kOk || opened.reply.kind() != Reply::Kind::kInteger) return;
  request_.session = SessionId{static_cast<std::uint64_t>(opened.reply.number())};
  request_.transaction = true;
  pending_ = false;
  counters_.clear();
}

void SessionDrill::draw_next() {
  ++request_.sequence;
  request_.commands.clear();
  const std::uint64_t first = random_.below(kCountersOfASession);
  const std::uint64_t count = random_.chance(1, 3) ? 2 + random_.below(2) : 1;
  for (std::uint64_t i = first; i < first + count; ++i) {
    const std::string counter = std::string(kPrefix) + std::to_string(i % kCountersOfASession) +
                                ":" + std::to_string(request_.session.value);
    request_.commands.push_back({"INCR", counter});
    request_.commands.push_back({"SYNCHRODB.VERSIONS", counter});
    ++counters_[counter].most;
  }
  pending_ = true;
}

Outcome SessionDrill::send(Client& client, const Request& request) {
  Outcome outcome = client.execute_for(request);
  if (outcome.error == InternalError::kSessionExpired && !evicts_ &&
      !asked_to_close_.contains(request.session)) {
    wrong_(text_of(request) + " found its session expired, which was neither closed nor evicted");
  }
  return outcome;
}

bool SessionDrill::compare(const Request& request, const Outcome& outcome) {
  if (outcome.kind != Outcome::Kind::kOk || outcome.reply.is_error()) return false;
  const auto [first, is_new] =
      replies_.try_emplace({request.session, request.sequence}, outcome.reply);
  SOMETIMES(!is_new, "two gateways answered one named write");
  const bool sound = outcome.reply.kind() == Reply::Kind::kArray &&
                     outcome.reply.elements().size() == request.commands.size();
  if (sound && first->second == outcome.reply) return true;
  wrong_(text_of(request) + " was answered with " + to_string(first->second) +
         (is_new ? "" : ", and with " + to_string(outcome.reply)));
  return false;
}

void SessionDrill::judge(const Reply& reply) {
  for (std::size_t i = 0; i < request_.commands.size(); i += 2) {
    const std::string& counter = request_.commands[i][1];
    const std::int64_t value = reply.elements()[i].number();
    const auto version = static_cast<std::uint64_t>(reply.elements()[i + 1].elements()[0].number());
    found(counter, value, counters_[counter].least + 1);
    if (version <= version_of(counter, value - 1)) {
      wrong_(text_of(request_) + " did not raise the version of " + counter);
    }
    versions_[{counter, value}] = version;
  }
}

// The writes that were given up have counted by now, or never will.
void SessionDrill::settle(Client& client) {
  for (auto& [counter, bounds] : counters_) {
    if (bounds.least == bounds.most) continue;
    const Outcome read = client.read({"GET", counter}, ReadConsistency::kLinearizable);
    if (read.kind != Outcome::Kind::kOk || read.reply.is_error()) return;
    const auto value = read.reply.is_nil() ? 0 : parse_integer(read.reply.text()).value_or(-1);
    found(counter, value, bounds.least);
  }
}

void SessionDrill::found(const std::string& counter, std::int64_t value, std::int64_t least) {
  Bounds& bounds = counters_[counter];
  if (value < least || value > bounds.most) {
    wrong_("after " + text_of(request_) + ", " + counter + " is " + std::to_string(value) +
           ", but it was incremented " + std::to_string(least) + " to " +
           std::to_string(bounds.most) + " times");
  }
  bounds = {value, value};
}

std::uint64_t SessionDrill::version_of(const std::string& counter, std::int64_t value) const {
  const auto told = versions_.find({counter, value});
  return told != versions_.end() ? told->second : 0;
}

}  // namespace synchrodb::sim
