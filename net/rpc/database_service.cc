#include "net/rpc/database_service.h"

#include <algorithm>
#include <utility>

#include "engine/command_table/routing.h"
#include "engine/requests/errors.h"
#include "net/loop/in_fiber.h"
#include "net/rpc/database_requests.h"
#include "net/rpc/database_watch.h"

namespace synchrodb::net {
namespace {

// Calls under way on a node, and what they carry.
constexpr std::size_t kMaxCalls = 4096;
constexpr std::size_t kMaxBytesUnderWay = std::size_t{128} << 20;

constexpr const char* kRecovering = "the node is recovering";

using Reason = wire::Refusal::Reason;

}  // namespace

class DatabaseHost::Room {
 public:
  Room(DatabaseHost& host, std::size_t bytes)
      : host_(host),
        bytes_(bytes),
        granted_(host.calls_ < kMaxCalls && host.bytes_ + bytes <= kMaxBytesUnderWay) {
    if (!granted_) return;
    ++host_.calls_;
    host_.bytes_ += bytes_;
  }
  ~Room() {
    if (!granted_) return;
    --host_.calls_;
    host_.bytes_ -= bytes_;
  }
  Room(const Room&) = delete;
  Room& operator=(const Room&) = delete;

  bool granted() const { return granted_; }

 private:
  DatabaseHost& host_;
  std::size_t bytes_;
  bool granted_;
};

namespace {

bool is_position(capnp::List<std::uint64_t>::Reader indexes) {
  bool sound = indexes.size() <= kMaxGroups;
  for (unsigned i = 0; sound && i < indexes.size(); ++i) sound = indexes[i] < UINT64_MAX;
  return sound;
}

// Whether `position` is further than `other` in some group.
bool is_beyond(const LogPosition& position, const LogPosition& other) {
  for (std::size_t i = 0; i < position.size(); ++i) {
    if ((i < other.size() ? other[i] : Index{}) < position[i]) return true;
  }
  return false;
}

LogPosition completed_position(const DatabaseParts& parts) {
  LogPosition position;
  for (GroupId group = kMetaGroup; parts.replica(group) != nullptr; group = group.next()) {
    position.push_back(parts.replica(group)->completed());
  }
  return position;
}

bool is_too_large(InternalError error) {
  return error == InternalError::kReplyTooLarge || error == InternalError::kReplyOverLimit;
}

// Whether a transaction that was executed lacks some of its replies.
bool is_cut_short(const Reply& reply) {
  return reply.has_elements() && std::ranges::any_of(reply.elements(), [](const Reply& one) {
           return internal_error_in(one) == InternalError::kReplyLeftOut;
         });
}

// The database as one client sees it.
class DatabaseService final : public wire::Database::Server {
 public:
  explicit DatabaseService(DatabaseHost& host) : host_(host) {}

 protected:
  kj::Promise<void> get(GetContext context) override;
  kj::Promise<void> read(ReadContext context) override;
  kj::Promise<void> put(PutContext context) override;
  kj::Promise<void> delete_(DeleteContext context) override;
  kj::Promise<void> compareAndSet(CompareAndSetContext context) override;
  kj::Promise<void> transaction(TransactionContext context) override;
  kj::Promise<void> scan(ScanContext context) override;
  kj::Promise<void> watch(WatchContext context) override;
  kj::Promise<void> openSession(OpenSessionContext context) override;
  kj::Promise<void> closeSession(CloseSessionContext context) override;

 private:
  const DatabaseParts& parts() const { return host_.parts(); }
  bool leads() const {
    const Replica* replica = parts().replica(kMetaGroup);
    return replica != nullptr && replica->protocol().status().role == Role::kLeader;
  }

  void refuse(wire::Outcome::Builder out, Reason reason, const std::string& why) const;
  // Writes how a call ended into `out`; true: well, and `outcome.reply` is not an error.
  bool judge(const Outcome& outcome, wire::Outcome::Builder out) const;
  void judge_error(const Reply& error, wire::Outcome::Builder out) const;

  Outcome execute_reads(const Request& request, ReadConsistency consistency);
  // The first page; with several groups, `position` is filled in.
  Outcome begin_scan(const Request& request, ReadConsistency consistency, LogPosition& position);
  void tell_route(const Request& request, wire::Outcome::Builder out) const;
  // In the session that the request names, if any.
  Outcome write(Request& request);

  // A call of reads, or of a write, as all of them go: check, execute, write the results.
  template <class Context, class Write>
  kj::Promise<void> read_call(Context context, Result<Request> request, Write write_reply);
  template <class Context, class Write>
  kj::Promise<void> write_call(Context context, Result<Request> request, Write write_reply);
  // `work` in a fiber, if the node has room for it.
  template <class Context>
  kj::Promise<void> admit(Context context, std::function<void()> work);

  void begin_watch(WatchContext context, KeyRange range);

  DatabaseHost& host_;
  // Shared with the watches, which may outlive this.
  std::shared_ptr<std::size_t> watches_ = std::make_shared<std::size_t>(0);
};

void DatabaseService::refuse(wire::Outcome::Builder out, Reason reason,
                             const std::string& why) const {
  auto refusal = out.initNotExecuted();
  refusal.setReason(reason);
  refusal.setWhy(why);
  refusal.setLeader(parts().leader_address());
}

void DatabaseService::judge_error(const Reply& error, wire::Outcome::Builder out) const {
  switch (internal_error_in(error)) {
    case InternalError::kWriteReplyTooLarge:
      return out.setUnknown(error.text());
    case InternalError::kSessionExpired:
      return refuse(out, Reason::SESSION_EXPIRED, error.text());
    case InternalError::kStaleSequence:
      return refuse(out, Reason::STALE_SEQUENCE, error.text());
    case InternalError::kOutOfMemory:
    case InternalError::kStaleInitialVoters:
      return refuse(out, Reason::OVERLOADED, error.text());
    case InternalError::kFeatureGated:
      return refuse(out, Reason::UPGRADING, error.text());
    default:
      return refuse(out, Reason::INVALID, error.text());
  }
}

bool DatabaseService::judge(const Outcome& outcome, wire::Outcome::Builder out) const {
  switch (outcome.kind) {
    case Outcome::Kind::kOk:
      if (outcome.reply.is_error()) {
        judge_error(outcome.reply, out);
        return false;
      }
      out.setOk();
      out.setKeptBytes(outcome.write_set_bytes);
      if (!leads()) out.setLeader(parts().leader_address());
      return true;
    case Outcome::Kind::kFailed:
      if (outcome.reply.is_error()) {  // to ask again would not help
        judge_error(outcome.reply, out);
      } else if (outcome.why.empty()) {
        refuse(out, Reason::NO_LEADER, "no leader was found in time");
      } else {
        refuse(out, Reason::OVERLOADED, outcome.why);
      }
      return false;
    case Outcome::Kind::kUnknown:
      out.setUnknown("the leader was lost, or did not answer in time");
      return false;
  }
  return false;
}

Outcome DatabaseService::execute_reads(const Request& request, ReadConsistency consistency) {
  if (consistency == ReadConsistency::kStale && parts().replica(kMetaGroup) == nullptr) {
    Outcome outcome;
    outcome.kind = Outcome::Kind::kFailed;
    outcome.why = kRecovering;
    return outcome;
  }
  Outcome outcome = parts().gateway.read(encode(request), consistency);
  if (outcome.error != InternalError::kAskApart) return outcome;
  Request together = request;
  together.transaction = true;
  outcome = parts().gateway.write(together);
  if (outcome.error != InternalError::kReadSetTooLarge) return outcome;
  // Another attempt may find the keys at rest, and then needs no two-phase commit.
  outcome = {};
  outcome.kind = Outcome::Kind::kFailed;
  outcome.why = "the keys keep changing, and are too large to be locked: give them one hash tag";
  return outcome;
}

// The position is taken first, so that the scan has seen all that comes before it.
Outcome DatabaseService::begin_scan(const Request& request, ReadConsistency consistency,
                                    LogPosition& position) {
  if (!parts().gateway.sharded()) {
    Outcome page = execute_reads(request, consistency);
    if (!parts().gateway.sharded()) return page;
  }
  Outcome now = parts().gateway.position(consistency);
  position = position_in(now.reply);
  return position.empty() ? now : execute_reads(request, consistency);
}

void DatabaseService::tell_route(const Request& request, wire::Outcome::Builder out) const {
  if (!parts().gateway.sharded()) return;
  const RoutingScope scope = routing_scope_of(request);
  if (scope.keys.empty()) return;
  const SlotMap::Run& run = parts().gateway.routes().map.at(hash_slot(scope.keys.front()));
  auto route = out.initRoute();
  route.setGroup(static_cast<std::uint32_t>(run.group.value));
  route.setFirstSlot(run.slots.first);
  route.setLastSlot(run.slots.last);
}

Outcome DatabaseService::write(Request& request) {
  return request.session ? parts().gateway.write_for(request) : parts().gateway.write(request);
}

// ---- How calls go ------------------------------------------------------------------------------

template <class Context>
kj::Promise<void> DatabaseService::admit(Context context, std::function<void()> work) {
  const std::size_t bytes = context.getParams().totalSize().wordCount * sizeof(capnp::word);
  auto room = std::make_shared<DatabaseHost::Room>(host_, bytes);
  if (!room->granted()) {
    refuse(context.getResults().initOutcome(), Reason::OVERLOADED,
           "too many calls are under way on this node");
    return kj::READY_NOW;
  }
  // The client may leave meanwhile, and the connection end.
  const auto self = std::make_shared<capnp::Capability::Client>(thisCap());
  return in_fiber(parts().loop, "database call", [work = std::move(work), room, self] { work(); });
}

template <class Context, class Write>
kj::Promise<void> DatabaseService::read_call(Context context, Result<Request> request,
                                             Write write_reply) {
  const auto consistency = read_consistency(context.getParams().getConsistency());
  if (!request || !consistency) {
    const Error& error = request ? consistency.error() : request.error();
    refuse(context.getResults().initOutcome(), Reason::INVALID, error.message);
    return kj::READY_NOW;
  }
  constexpr bool kScans = std::is_same_v<Context, ScanContext>;
  return admit(context, [this, context, request = std::move(request).value(),
                         level = consistency.value(), write_reply]() mutable {
    bool begins_scan = false;
    if constexpr (kScans) begins_scan = context.getParams().getCursor() == 0;
    context.releaseParams();
    LogPosition position;
    Outcome outcome =
        begins_scan ? begin_scan(request, level, position) : execute_reads(request, level);
    if (std::is_same_v<Context, ReadContext> && is_too_large(outcome.error)) {
      outcome.set_reply(Reply::error(kAnswerTooLarge));
    }
    auto results = context.getResults();
    if (!judge(outcome, results.initOutcome())) return;
    tell_route(request, results.getOutcome());
    KJ_REQUIRE(write_reply(request, outcome.reply, results), "the answer was not understood");
    if constexpr (!std::is_same_v<Context, GetContext>) results.setIndex(outcome.index.value);
    if constexpr (kScans) {
      results.setGroup(static_cast<std::uint32_t>(outcome.group.value));
      write_position(position, results.initPosition(static_cast<unsigned>(position.size())));
    }
  });
}

template <class Context, class Write>
kj::Promise<void> DatabaseService::write_call(Context context, Result<Request> request,
                                              Write write_reply) {
  const auto id = context.getParams().getRequest();
  if (request && (id.getSession() == 0) != (id.getSequence() == 0)) {
    request = Error{ErrorCode::kInvalid, "request: session and sequence go together, from 1"};
  }
  if (!request) {
    refuse(context.getResults().initOutcome(), Reason::INVALID, request.error().message);
    return kj::READY_NOW;
  }
  request.value().session = SessionId{id.getSession()};
  request.value().sequence = id.getSequence();
  return admit(
      context, [this, context, request = std::move(request).value(), write_reply]() mutable {
        context.releaseParams();
        const bool named = static_cast<bool>(request.session);
        const Outcome outcome = write(request);
        auto results = context.getResults();
        if (!judge(outcome, results.initOutcome())) return;
        tell_route(request, results.getOutcome());
        if (write_reply(request, outcome.reply, results)) return;
        // Repeating it would get the same reply for ever: that of the session's latest write.
        KJ_REQUIRE(named && !is_cut_short(outcome.reply), "the answer was not understood");
        refuse(context.initResults().initOutcome(), Reason::INVALID,
               "the session has used this sequence number for another write: take the next one");
      });
}

// ---- The calls ---------------------------------------------------------------------------------

namespace {

constexpr auto kWriteReply = [](const Request&, const Reply& reply, auto results) {
  return write_results(reply, results);
};
// Of calls with operations, whose replies only the request explains.
constexpr auto kWriteOperations = [](const Request& request, const Reply& reply, auto results) {
  return write_results(request, reply, results);
};

}  // namespace

kj::Promise<void> DatabaseService::get(GetContext context) {
  return read_call(context, get_request(context.getParams().getKey()), kWriteReply);
}

kj::Promise<void> DatabaseService::read(ReadContext context) {
  return read_call(context, read_request(context.getParams()), kWriteOperations);
}

kj::Promise<void> DatabaseService::scan(ScanContext context) {
  return read_call(context, scan_request(context.getParams()), kWriteReply);
}

kj::Promise<void> DatabaseService::put(PutContext context) {
  return write_call(context, put_request(context.getParams()), kWriteReply);
}

kj::Promise<void> DatabaseService::delete_(DeleteContext context) {
  return write_call(context, delete_request(context.getParams()), kWriteReply);
}

kj::Promise<void> DatabaseService::compareAndSet(CompareAndSetContext context) {
  return write_call(context, compare_and_set_request(context.getParams()), kWriteReply);
}

kj::Promise<void> DatabaseService::transaction(TransactionContext context) {
  return write_call(context, transaction_request(context.getParams()), kWriteOperations);
}

kj::Promise<void> DatabaseService::openSession(OpenSessionContext context) {
  return admit(context, [this, context]() mutable {
    Request open;
    open.kind = RequestKind::kOpenSession;
    const Outcome outcome = parts().gateway.write_for(open);
    auto results = context.getResults();
    if (!judge(outcome, results.initOutcome())) return;
    KJ_REQUIRE(outcome.reply.kind() == Reply::Kind::kInteger, "the answer was not understood");
    results.setSession(static_cast<std::uint64_t>(outcome.reply.number()));
  });
}

kj::Promise<void> DatabaseService::closeSession(CloseSessionContext context) {
  return admit(context, [this, context]() mutable {
    Request close;
    close.kind = RequestKind::kCloseSession;
    close.session = SessionId{context.getParams().getSession()};
    judge(parts().gateway.write_for(close), context.getResults().initOutcome());
  });
}

kj::Promise<void> DatabaseService::watch(WatchContext context) {
  auto outcome = [&context] { return context.getResults().initOutcome(); };
  Result<KeyRange> range = read_range(context.getParams().getRange());
  if (!range || !context.getParams().hasWatcher()) {
    refuse(outcome(), Reason::INVALID, range ? "watcher: there is none" : range.error().message);
    return kj::READY_NOW;
  }
  if (!is_position(context.getParams().getAfter())) {
    refuse(outcome(), Reason::INVALID, "after: no watch or scan has told this position");
    return kj::READY_NOW;
  }
  if (host_.watches().full() || *watches_ >= kMaxWatchesPerConnection) {
    refuse(outcome(), Reason::OVERLOADED, "this node, or this connection, has too many watches");
    return kj::READY_NOW;
  }
  return admit(context, [this, context, range = std::move(range).value()]() mutable {
    begin_watch(context, std::move(range));
  });
}

void DatabaseService::begin_watch(WatchContext context, KeyRange range) {
  auto results = context.getResults();
  if (parts().replica(kMetaGroup) == nullptr) {
    return refuse(results.initOutcome(), Reason::NO_LEADER, kRecovering);
  }
  const std::uint64_t from = context.getParams().getFrom();
  LogPosition after;
  for (const std::uint64_t index : context.getParams().getAfter()) after.push_back(Index{index});
  const bool resumes = from != 0 || !after.empty();
  // Either this node is late, or the position is of another cluster, as after a restore.
  const bool ahead = is_beyond(after, completed_position(parts()));
  // One index says nothing of the other groups.
  if (after.empty() && from != 0 && !parts().gateway.sharded()) after = {Index{from - 1}};
  bool remembered = !after.empty() && host_.watches().remembers(after);
  if (!remembered || ahead) {
    // "Now" is what a linearizable read sees, however far this node has come itself.
    const Outcome now = parts().gateway.position(ReadConsistency::kLinearizable);
    if (!judge(now, results.initOutcome())) return;
    LogPosition newest = position_in(now.reply);
    remembered = remembered && !is_beyond(after, newest);
    if (!remembered) {
      after = std::move(newest);
      const Index forgotten{parts().histories.of(kMetaGroup).begin().value - 1};
      if (after.size() == 1) after[0] = std::max(after[0], forgotten);
    }
  }
  // Others came while this one waited.
  if (host_.watches().full() || *watches_ >= kMaxWatchesPerConnection) {
    return refuse(results.initOutcome(), Reason::OVERLOADED, "too many watches, or a shutdown");
  }
  results.initOutcome().setOk();
  results.setBegin(after.front().value + 1);
  results.setComplete(remembered || !resumes);
  write_position(after, results.initPosition(static_cast<unsigned>(after.size())));
  ++*watches_;
  results.setWatch(host_.watches().start(std::move(range), std::move(after),
                                         context.getParams().getWatcher(),
                                         [watches = watches_] { --*watches; }));
}

}  // namespace

DatabaseHost::DatabaseHost(DatabaseParts parts)
    : parts_(std::move(parts)), watches_(std::make_unique<WatchRegistry>(parts_)) {}

DatabaseHost::~DatabaseHost() = default;

wire::Database::Client DatabaseHost::login() {
  return kj::heap<DatabaseService>(*this);
}

void DatabaseHost::shut_down() {
  watches_->shut_down();
}

}  // namespace synchrodb::net
