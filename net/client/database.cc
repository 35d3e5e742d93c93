#include "net/client/database.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "net/client/collection_messages.h"
#include "net/client/database_messages.h"
#include "net/client/database_watch.h"
#include "net/client/node_link.h"

namespace synchrodb::net {
namespace {

using Reason = Answer::Reason;

// The name of a write; when it is let go of, its session is there for the next one.
using Lease = std::shared_ptr<WriteName>;

// Every node keeps a session's last answer. A session with a larger one does not lie idle.
constexpr std::size_t kKeptAnswerBytes = std::size_t{64} << 10;

// Closes the session. Nobody waits for that: a node does not cancel a call that it has got.
void retire(WriteName& name, NodeLink::Connection& connection) {
  auto request = connection.database.closeSessionRequest();
  request.setSession(std::exchange(name, {}).session);
  const auto dropped = request.send();
}

template <class A>
struct Attempted {
  Attempt attempt;
  A answer;  // where the attempt was ok
  bool large = false;
};

// A call, over all of its attempts.
template <class A>
struct Call {
  // Sends it once.
  using Send = std::function<kj::Promise<Attempted<A>>(wire::Database::Client&, const WriteName&)>;

  Send send;
  kj::TimePoint deadline;
  bool writes;
  bool named = false;           // in a session of the program's own
  std::uint16_t slot = 0;       // of a write's first key
  Lease name = {};              // null: a read
  bool maybe_executed = false;  // an earlier attempt may have been
  std::string why = {};         // what became of the last one
  Reason reason = Reason::kNone;
  std::size_t too_old = 0;  // answers of nodes whose release does not have the operation
  bool seek_upgraded_node = true;
  kj::Duration patience = 0 * kj::SECONDS;  // for the next attempt, if more than the usual

  // What there is to say when there will be no other attempt.
  Answer given_up() const {
    if (maybe_executed) return {Answer::Kind::kUnknown, why};
    return {Answer::Kind::kNotExecuted, why, /*final=*/false, reason};
  }
};

// Sends a request; `read` makes the answer of the results.
template <class A, class Request, class Read>
kj::Promise<Attempted<A>> send(Request&& request, Read read) {
  return request.send().then([read](auto&& response) {
    Attempted<A> attempted{read_outcome(response.getOutcome()), A()};
    if (attempted.attempt.answer.ok()) attempted.answer = read(response);
    const std::size_t answer_bytes = response.totalSize().wordCount * sizeof(capnp::word);
    attempted.large = answer_bytes + response.getOutcome().getKeptBytes() > kKeptAnswerBytes;
    static_cast<Answer&>(attempted.answer) = attempted.attempt.answer;
    return attempted;
  });
}

std::uint16_t first_slot_of(const Transaction& transaction) {
  if (!transaction.conditions.empty()) return hash_slot(transaction.conditions.front().key);
  return transaction.steps.empty() ? 0 : hash_slot(transaction.steps.front().key);
}

template <class Request>
void number(Request& request, const WriteName& name) {
  auto id = request.initRequest();
  id.setSession(name.session);
  id.setSequence(name.sequence);
}

}  // namespace

struct Database::State {
  State(Dialer& the_dialer, std::vector<Destination> the_nodes, DatabaseOptions the_options)
      : dialer(the_dialer),
        nodes(std::move(the_nodes)),
        options(std::move(the_options)),
        link(dialer, nodes, options.password, options.attempt_timeout),
        idle(options.idle_sessions) {}

  kj::TimePoint now() { return dialer.timer().now(); }

  template <class A>
  kj::Promise<A> read(typename Call<A>::Send send, const CallOptions& asked);
  template <class A>
  kj::Promise<A> write(std::uint16_t slot, typename Call<A>::Send send, const CallOptions& asked);
  // Until it is answered, or the deadline has come.
  template <class A>
  kj::Promise<A> pursue(kj::Own<Call<A>> call);
  template <class A>
  kj::Promise<A> attempt(kj::Own<Call<A>> call, kj::Own<NodeLink::Connection> connection);
  template <class A>
  kj::Promise<A> take(kj::Own<Call<A>> call, Attempted<A> attempted,
                      NodeLink::Connection& connection);
  template <class A>
  kj::Promise<A> again(kj::Own<Call<A>> call);
  template <class A>
  kj::Promise<A> in_new_session(kj::Own<Call<A>> call);
  template <class A>
  kj::Promise<A> give_up(Call<A>& call, bool final = false);
  template <class A>
  kj::Promise<A> finish(Call<A>& call, A answer);

  kj::TimePoint deadline_of(const CallOptions& asked) {
    return now() + asked.timeout.value_or(options.call_timeout);
  }
  Lease lend(std::uint16_t slot, const WriteName& name);
  kj::Own<DatabaseWatch> watch(KeysOf keys, WatchStart start, Quiet quiet);

  Dialer& dialer;
  std::vector<Destination> nodes;
  DatabaseOptions options;
  NodeLink link;
  IdleSessions idle;
  std::size_t watches = 0;  // that were ever asked for
  bool several_groups = false;
};

// An unknown write of the session will not be executed after the next one: so it is of use again
// even when its call was given up.
Lease Database::State::lend(std::uint16_t slot, const WriteName& name) {
  return {new WriteName(name), [this, slot](WriteName* used) {
            if (used->session != 0) idle.keep(slot, *used);
            delete used;
          }};
}

template <class A>
kj::Promise<A> Database::State::read(typename Call<A>::Send send, const CallOptions& asked) {
  auto call = kj::heap<Call<A>>(Call<A>{std::move(send), deadline_of(asked), /*writes=*/false});
  call->seek_upgraded_node = asked.seek_upgraded_node;
  return pursue<A>(kj::mv(call));
}

template <class A>
kj::Promise<A> Database::State::write(std::uint16_t slot, typename Call<A>::Send send,
                                      const CallOptions& asked) {
  auto call = kj::heap<Call<A>>(Call<A>{std::move(send), deadline_of(asked), /*writes=*/true});
  if (asked.name.session != 0) {
    call->named = true;
    call->name = std::make_shared<WriteName>(asked.name);
    return pursue<A>(kj::mv(call));
  }
  call->slot = slot;
  const std::optional<WriteName> last = idle.take(slot);
  if (!last) return in_new_session<A>(kj::mv(call));
  call->name = lend(slot, {last->session, last->sequence + 1});
  return pursue<A>(kj::mv(call));
}

namespace {

Call<SessionAnswer> opening(kj::TimePoint deadline) {
  return {[](wire::Database::Client& database, const WriteName&) {
            return send<SessionAnswer>(database.openSessionRequest(), [](auto& results) {
              SessionAnswer answer;
              answer.session = results.getSession();
              return answer;
            });
          },
          deadline, /*writes=*/false};
}

}  // namespace

template <class A>
kj::Promise<A> Database::State::in_new_session(kj::Own<Call<A>> call) {
  return pursue<SessionAnswer>(kj::heap<Call<SessionAnswer>>(opening(call->deadline)))
      .then([this, call = kj::mv(call)](SessionAnswer opened) mutable -> kj::Promise<A> {
        if (!opened.ok()) {
          A answer;
          static_cast<Answer&>(answer) = static_cast<const Answer&>(opened);
          return kj::mv(answer);
        }
        call->name = lend(call->slot, {opened.session, 1});
        return pursue<A>(kj::mv(call));
      });
}

template <class A>
kj::Promise<A> Database::State::pursue(kj::Own<Call<A>> call) {
  if (now() >= call->deadline) {
    if (call->why.empty()) call->why = "no node answered in time";
    if (call->reason == Reason::kNone) call->reason = Reason::kNoConnection;
    return give_up(*call);
  }
  if (auto connection = link.current(); connection.get() != nullptr) {
    return kj::evalNow([&] { return attempt<A>(kj::mv(call), kj::mv(connection)); });
  }
  // The link tries one node only; a call that waits for it may have given up meanwhile.
  auto connected = dialer.timer().timeoutAt(call->deadline, link.get());
  auto held = std::make_shared<kj::Own<Call<A>>>(kj::mv(call));
  return connected.then(
      [this, held](kj::Own<NodeLink::Connection> connection) {
        return attempt<A>(kj::mv(*held), kj::mv(connection));
      },
      [this, held](kj::Exception&& exception) -> kj::Promise<A> {
        Call<A>& pending = **held;
        pending.why = error_of(exception).message;
        pending.reason = Reason::kNoConnection;
        if (link.worth_another_attempt(exception)) return again<A>(kj::mv(*held));
        pending.reason = Reason::kNotAdmitted;
        return give_up(pending, /*final=*/true);
      });
}

template <class A>
kj::Promise<A> Database::State::attempt(kj::Own<Call<A>> call,
                                        kj::Own<NodeLink::Connection> connection) {
  call->patience = std::max(call->patience, options.attempt_timeout);
  const kj::TimePoint until = std::min(call->deadline, now() + call->patience);
  const WriteName name = call->name != nullptr ? *call->name : WriteName();
  auto sent = dialer.timer().timeoutAt(until, call->send(connection->database, name));
  auto held = std::make_shared<kj::Own<Call<A>>>(kj::mv(call));
  auto line = std::make_shared<kj::Own<NodeLink::Connection>>(kj::mv(connection));
  return sent.then(
      [this, held, line](Attempted<A>&& attempted) {
        return take<A>(kj::mv(*held), std::move(attempted), **line);
      },
      [this, held, line, until](kj::Exception&& exception) -> kj::Promise<A> {
        Call<A>& pending = **held;
        pending.why = error_of(exception).message;
        // Or a slow network would fail every attempt.
        if (now() >= until) pending.patience = pending.patience * 2;
        if (exception.getType() == kj::Exception::Type::UNIMPLEMENTED) {
          pending.reason = Reason::kUpgrading;
          if (!pending.seek_upgraded_node || ++pending.too_old >= nodes.size()) {
            return give_up(pending);
          }
        } else {
          pending.reason = Reason::kNoConnection;
          pending.maybe_executed |= pending.writes;
          if (!link.worth_another_attempt(exception)) return give_up(pending);
        }
        link.give_up(**line);
        return again<A>(kj::mv(*held));
      });
}

// A node has answered.
template <class A>
kj::Promise<A> Database::State::take(kj::Own<Call<A>> call, Attempted<A> attempted,
                                     NodeLink::Connection& connection) {
  const Answer& answer = attempted.attempt.answer;
  const bool expired = attempted.attempt.session_expired;
  // Nobody knows what the session knew; but if nothing was sent before, nothing happened.
  if (expired && !call->named && !call->maybe_executed) return in_new_session<A>(kj::mv(call));
  if (expired || answer.reason == Reason::kStaleSequence) {
    if (call->maybe_executed) attempted.answer.kind = Answer::Kind::kUnknown;
    attempted.answer.final = !call->maybe_executed;
    if (call->name != nullptr) *call->name = {};
    return finish(*call, std::move(attempted.answer));
  }
  if (options.follow_leader && !attempted.attempt.leader.empty()) {
    link.move_to(attempted.attempt.leader);
  }
  several_groups |= attempted.attempt.route.group != 0;
  idle.learn(call->slot, attempted.attempt.route);
  if (attempted.large && call->writes && !call->named) retire(*call->name, connection);
  const InternalError error = attempted.attempt.error;
  const bool cross_slot =
      error == InternalError::kCrossSlot || error == InternalError::kReadSetTooLarge;
  // This refusal depends on the data, and the session does not record it: an earlier attempt that
  // is still on its way may succeed.
  if (call->maybe_executed && cross_slot) return give_up(*call);
  if (answer.ok() || answer.final) return finish(*call, std::move(attempted.answer));
  call->why = answer.why;
  call->reason = answer.reason;
  call->maybe_executed |= call->writes && answer.kind == Answer::Kind::kUnknown;
  if (answer.reason == Reason::kUpgrading) return give_up(*call);  // an upgrade outlasts a call
  // So does a full cluster. Only a write of unknown fate is worth asking about again.
  if (error == InternalError::kOutOfMemory && !call->maybe_executed) return give_up(*call);
  // It may be cut off, or removed: another node may know a leader.
  if (nodes.size() > 1) link.give_up(connection);
  return again<A>(kj::mv(call));
}

template <class A>
kj::Promise<A> Database::State::again(kj::Own<Call<A>> call) {
  const kj::TimePoint next = std::min(call->deadline, now() + options.pause);
  return dialer.timer().atTime(next).then(
      [this, call = kj::mv(call)]() mutable { return pursue<A>(kj::mv(call)); });
}

template <class A>
kj::Promise<A> Database::State::give_up(Call<A>& call, bool final) {
  A answer;
  static_cast<Answer&>(answer) = call.given_up();
  answer.final = final && !call.maybe_executed;
  return finish(call, std::move(answer));
}

template <class A>
kj::Promise<A> Database::State::finish(Call<A>& call, A answer) {
  // Before the caller goes on: its next write is to find the session.
  call.name.reset();
  return kj::mv(answer);
}

// ---- The calls ---------------------------------------------------------------------------------

Database::Database(Dialer& dialer, std::vector<Destination> nodes, DatabaseOptions options)
    : state_(kj::heap<State>(dialer, std::move(nodes), std::move(options))) {}

Database::~Database() noexcept(false) = default;

const DatabaseOptions& Database::options() const {
  return state_->options;
}

bool Database::has_several_groups() const {
  return state_->several_groups;
}

kj::Promise<GetAnswer> Database::get(std::string key, Freshness freshness, CallOptions call) {
  return state_->read<GetAnswer>(
      [key = std::move(key), freshness](wire::Database::Client& database, const WriteName&) {
        auto request = database.getRequest();
        request.setKey(data_of(key));
        request.setConsistency(consistency_of(freshness));
        return send<GetAnswer>(kj::mv(request), [key](auto& results) {
          GetAnswer answer;
          if (!results.getFound()) return answer;
          answer.record = read_record(results.getRecord());
          answer.record->key = key;
          return answer;
        });
      },
      call);
}

namespace {

constexpr auto kReadPut = [](auto& results) {
  PutAnswer answer;
  answer.applied = results.getApplied();
  answer.version = results.getVersion();
  return answer;
};

}  // namespace

kj::Promise<PutAnswer> Database::put(std::string key, std::string value, WhenExpires expires,
                                     KeyIs condition, CallOptions call) {
  const std::uint16_t slot = hash_slot(key);
  return state_->write<PutAnswer>(
      slot,
      [key = std::move(key), value = std::move(value), expires, condition = std::move(condition)](
          wire::Database::Client& database, const WriteName& name) {
        auto request = database.putRequest();
        request.setKey(data_of(key));
        request.setValue(data_of(value));
        write_expiry(request.initExpiry(), expires);
        write_condition(request.initCondition(), condition);
        number(request, name);
        return send<PutAnswer>(kj::mv(request), kReadPut);
      },
      call);
}

kj::Promise<DeleteAnswer> Database::remove(std::string key, KeyIs condition, CallOptions call) {
  const std::uint16_t slot = hash_slot(key);
  return state_->write<DeleteAnswer>(
      slot,
      [key = std::move(key), condition = std::move(condition)](wire::Database::Client& database,
                                                               const WriteName& name) {
        auto request = database.deleteRequest();
        request.setKey(data_of(key));
        write_condition(request.initCondition(), condition);
        number(request, name);
        return send<DeleteAnswer>(kj::mv(request), [](auto& results) {
          DeleteAnswer answer;
          answer.applied = results.getApplied();
          answer.existed = results.getExisted();
          return answer;
        });
      },
      call);
}

kj::Promise<PutAnswer> Database::compare_and_set(std::string key,
                                                 std::optional<std::string> expected,
                                                 std::optional<std::string> value,
                                                 CallOptions call) {
  const std::uint16_t slot = hash_slot(key);
  return state_->write<PutAnswer>(
      slot,
      [key = std::move(key), expected = std::move(expected), value = std::move(value)](
          wire::Database::Client& database, const WriteName& name) {
        auto request = database.compareAndSetRequest();
        request.setKey(data_of(key));
        write_maybe(request.initExpected(), expected);
        write_maybe(request.initValue(), value);
        number(request, name);
        return send<PutAnswer>(kj::mv(request), kReadPut);
      },
      call);
}

kj::Promise<TransactionAnswer> Database::transact(Transaction transaction, CallOptions call) {
  auto asked = std::make_shared<const Transaction>(std::move(transaction));
  return state_->write<TransactionAnswer>(
      first_slot_of(*asked),
      [asked](wire::Database::Client& database, const WriteName& name) {
        auto request = database.transactionRequest();
        write_transaction(request, *asked);
        number(request, name);
        return send<TransactionAnswer>(
            kj::mv(request), [asked](auto& results) { return read_transaction(results, *asked); });
      },
      call);
}

kj::Promise<ReadAnswer> Database::read(std::vector<Transaction::Step> steps, Freshness freshness,
                                       CallOptions call) {
  auto asked = std::make_shared<const std::vector<Transaction::Step>>(std::move(steps));
  return state_->read<ReadAnswer>(
      [asked, freshness](wire::Database::Client& database, const WriteName&) {
        auto request = database.readRequest();
        write_steps(request.initOperations(static_cast<unsigned>(asked->size())), *asked);
        request.setConsistency(consistency_of(freshness));
        return send<ReadAnswer>(kj::mv(request), [asked](auto& results) {
          ReadAnswer answer;
          answer.results = read_results(results.getResults(), *asked);
          answer.index = results.getIndex();
          return answer;
        });
      },
      call);
}

kj::Promise<ScanAnswer> Database::scan(KeysOf keys, std::uint64_t cursor, std::uint32_t limit,
                                       bool keys_only, Freshness freshness, CallOptions call) {
  return state_->read<ScanAnswer>(
      [keys = std::move(keys), cursor, limit, keys_only, freshness](
          wire::Database::Client& database, const WriteName&) {
        auto request = database.scanRequest();
        write_range(request.initRange(), keys);
        request.setCursor(cursor);
        request.setLimit(limit);
        request.setKeysOnly(keys_only);
        request.setConsistency(consistency_of(freshness));
        return send<ScanAnswer>(kj::mv(request), [](auto& results) { return read_scan(results); });
      },
      call);
}

kj::Own<DatabaseWatch> Database::State::watch(KeysOf keys, WatchStart start, Quiet quiet) {
  std::vector<Destination> in_turn = nodes;
  const auto first = static_cast<std::ptrdiff_t>(watches++ % nodes.size());
  std::rotate(in_turn.begin(), in_turn.begin() + first, in_turn.end());
  return make_database_watch(dialer, std::move(in_turn), options, std::move(keys), std::move(start),
                             quiet);
}

kj::Own<DatabaseWatch> Database::watch(KeysOf keys, std::uint64_t from, Quiet quiet) {
  return state_->watch(std::move(keys), {.from = from}, quiet);
}

kj::Own<DatabaseWatch> Database::watch_after(KeysOf keys, Position after, Quiet quiet) {
  return state_->watch(std::move(keys), {.after = std::move(after)}, quiet);
}

kj::Promise<SessionAnswer> Database::open_session(CallOptions call) {
  return state_->pursue<SessionAnswer>(
      kj::heap<Call<SessionAnswer>>(opening(state_->deadline_of(call))));
}

kj::Promise<Answer> Database::close_session(std::uint64_t session, CallOptions call) {
  return state_->read<Answer>(
      [session](wire::Database::Client& database, const WriteName&) {
        auto request = database.closeSessionRequest();
        request.setSession(session);
        return send<Answer>(kj::mv(request), [](auto&) { return Answer(); });
      },
      call);
}

}  // namespace synchrodb::net
