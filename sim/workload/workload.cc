#include "sim/workload/workload.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "engine/requests/errors.h"
#include "sim/base/marks.h"
#include "sim/plan/workload_table.h"
#include "sim/workload/job_streams.h"
#include "sim/workload/queues.h"

namespace synchrodb::sim {
namespace {

using check::Function;

check::Model model_of(const std::string& workload) {
  if (workload == "register") return check::Model::kRegister;
  if (workload == "cas-register") return check::Model::kCasRegister;
  return check::Model::kKeyValue;
}

std::optional<check::TransactionKind> transactions_of(const std::string& workload) {
  if (workload == "list-append") return check::TransactionKind::kListAppend;
  if (workload == "rw-register") return check::TransactionKind::kRwRegister;
  return std::nullopt;
}

std::int64_t parse(const std::string& text) {
  std::int64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

}  // namespace

Workload::Kind Workload::kind_of(const std::string& name) {
  if (name == "read" || name == "get") return Kind::kRead;
  if (name == "lease-read" || name == "lease-get") return Kind::kLeaseRead;
  if (name == "write" || name == "put") return Kind::kWrite;
  if (name == "cas") return Kind::kCas;
  if (name == "append") return Kind::kAppend;
  if (name == "increment") return Kind::kIncrement;
  if (name == "set-expiring") return Kind::kSetExpiring;
  if (name == "expire") return Kind::kExpire;
  if (name == "time-left") return Kind::kTimeLeft;
  if (name == "exists") return Kind::kExists;
  if (name == "multi") return Kind::kMulti;
  if (name == "watch") return Kind::kWatch;
  if (name == "mget") return Kind::kTogether;
  if (name == "lease-mget") return Kind::kByLease;
  if (name == "pipeline") return Kind::kPipelined;
  if (name == "script") return Kind::kScripted;
  if (name == "store") return Kind::kStore;
  if (name == "revise") return Kind::kRevise;
  if (name == "move") return Kind::kMove;
  if (name == "guard") return Kind::kGuard;
  if (name == "look") return Kind::kLook;
  if (name == "lease-look") return Kind::kLookByLease;
  if (name == "scan") return Kind::kScan;
  if (name == "any-write") return Kind::kAnyWrite;
  if (name == "push" || name == "add-job") return Kind::kPush;
  if (name == "take" || name == "do-job") return Kind::kTake;
  if (name == "look-at-queue" || name == "look-at-stream") return Kind::kLookAtWork;
  if (name == "command") return Kind::kCommand;
  if (name == "transaction") return Kind::kTransaction;
  if (name == "blocking-pop") return Kind::kBlockingPop;
  if (name == "query") return Kind::kQuery;
  if (name == "lease-query") return Kind::kLeaseQuery;
  SYNCHRODB_ASSERT(name == "delete", "the workload table names a kind of operation unknown here");
  return Kind::kDelete;
}

Transactions::Kind Workload::transaction_of(Kind kind) {
  switch (kind) {
    case Kind::kMulti:
      return Transactions::Kind::kMulti;
    case Kind::kWatch:
      return Transactions::Kind::kWatch;
    case Kind::kTogether:
      return Transactions::Kind::kTogether;
    case Kind::kByLease:
      return Transactions::Kind::kByLease;
    case Kind::kScripted:
      return Transactions::Kind::kScripted;
    default:
      SYNCHRODB_ASSERT(kind == Kind::kPipelined, "a workload is all transactions, or none");
      return Transactions::Kind::kPipelined;
  }
}

OwnKeys::Kind Workload::own_kind_of(Kind kind) {
  constexpr auto kFirst = static_cast<unsigned>(Kind::kStore);
  SYNCHRODB_ASSERT(kind >= Kind::kStore, "a workload is all own keys, or none");
  return static_cast<OwnKeys::Kind>(static_cast<unsigned>(kind) - kFirst);
}

Workers::Kind Workload::work_kind_of(Kind kind) {
  SYNCHRODB_ASSERT(kind >= Kind::kPush, "a workload is all shared work, or none");
  return static_cast<Workers::Kind>(static_cast<unsigned>(kind) -
                                    static_cast<unsigned>(Kind::kPush));
}

Collections::Kind Workload::collection_kind_of(Kind kind) {
  SYNCHRODB_ASSERT(kind >= Kind::kCommand, "a workload is all collections, or none");
  return static_cast<Collections::Kind>(static_cast<unsigned>(kind) -
                                        static_cast<unsigned>(Kind::kCommand));
}

Workload::Workload(const WorkloadPlan& plan, Values values, std::function<std::int64_t()> now,
                   Witnesses witnesses)
    : now_(std::move(now)),
      witnesses_(std::move(witnesses)),
      values_(values),
      model_(model_of(plan.name)),
      text_values_(plan.name == "kv" || plan.name == "append"),
      expiry_(witnesses_.clock_errors) {
  for (const auto& [kind, weight] : plan.mix) {
    if (weight <= 0) continue;
    mix_.push_back(Weighted{kind_of(kind), static_cast<std::uint64_t>(weight), services_.size()});
    services_.push_back({"operation \"" + kind + "\"", Service::kFailuresOfAKind});
    total_weight_ += static_cast<std::uint64_t>(weight);
  }
  SYNCHRODB_ASSERT(total_weight_ > 0, "a plan's mix has at least one kind of operation");
  for (const OperationKind& kind : find_workload(plan.name)->operations) {
    const auto weight = plan.mix.find(std::string(kind.name));
    if (weight != plan.mix.end() && weight->second > 0) kinds_.push_back(kind);
  }
  const bool counters = plan.name == "counter";
  for (std::uint32_t i = 0; i < plan.keys; ++i) {
    const std::string name = "k" + std::to_string(i);
    // In the key-value workload every other key is a counter.
    const bool numeric = !text_values_ || counters || (plan.name == "kv" && i % 2 == 1);
    keys_.push_back(Key{name, history_.key(name), numeric});
  }
  if (const auto kind = transactions_of(plan.name)) {
    transactions_ = std::make_unique<Transactions>(*kind, plan.keys, plan.clients, values_.bytes,
                                                   !witnesses_.one_log, now_);
  }
  if (plan.name == "own-keys") own_keys_ = std::make_unique<OwnKeys>(plan.clients);
  if (plan.name == "queues") {
    workers_ = std::make_unique<Queues>(plan.keys, witnesses_.one_log ? "" : "{q}",
                                        values_.receipt_percent, now_);
  }
  if (plan.name == "streams") workers_ = std::make_unique<JobStreams>(plan.keys, now_);
  if (const Repertoire* repertoire = find_repertoire(plan.name)) {
    collections_ = std::make_unique<Collections>(
        *repertoire, CommandDraw(plan.keys, values_.bytes, !witnesses_.one_log),
        witnesses_.committed, witnesses_.read);
  }
}

std::optional<std::string> Workload::wrong_answer(const Oracles& oracles) {
  if (own_keys_ != nullptr) return own_keys_->contradiction();
  if (workers_ != nullptr) return workers_->contradiction();
  if (collections_ != nullptr) return collections_->judge(oracles);
  return std::nullopt;
}

std::string Workload::text_of(std::int64_t value) const {
  std::string text = std::to_string(value);
  if (text.size() < values_.bytes) text.resize(values_.bytes, '.');
  return text;
}

std::int64_t Workload::draw_value(RandomStream& random) {
  if (values_.distinct == 0 || model_ == check::Model::kKeyValue) return next_value_++;
  return 1 + static_cast<std::int64_t>(random.below(values_.distinct));
}

Workload::Kind Workload::pick(RandomStream& random) const {
  std::uint64_t left = random.below(total_weight_);
  for (const Weighted& choice : mix_) {
    if (left < choice.weight) return choice.kind;
    left -= choice.weight;
  }
  return mix_.back().kind;
}

Workload::Access Workload::access_of(Kind kind) {
  switch (kind) {
    case Kind::kRead:
    case Kind::kTimeLeft:
    case Kind::kExists:
    case Kind::kTogether:
    case Kind::kLook:
    case Kind::kScan:
    case Kind::kLookAtWork:
    case Kind::kQuery:
      return Access::kRead;
    case Kind::kLeaseRead:
    case Kind::kByLease:
    case Kind::kLookByLease:
    case Kind::kLeaseQuery:
      return Access::kLeaseRead;
    default:
      return Access::kWrite;
  }
}

template <class Visit>
void Workload::for_services_of(Kind kind, Visit visit) {
  visit(services_[static_cast<std::size_t>(access_of(kind))]);
  for (const Weighted& choice : mix_) {
    if (choice.kind == kind) visit(services_[choice.service]);
  }
}

Workload::End Workload::counted(End end) {
  ++(end == End::kOk ? count_.ok : end == End::kUnknown ? count_.info : count_.fail);
  return end;
}

Workload::End Workload::counted_unless_refused(const std::function<End()>& operation) {
  const bool upgraded = witnesses_.upgraded();
  const End end = operation();
  if (end != End::kTooEarly) return counted(end);
  counted(End::kFailed);
  if (!upgraded) return End::kOk;
  witnesses_.contradicted({"upgrade",
                           "an operation of the workload was refused as too new, although every "
                           "leader had the feature level when it began"});
  return End::kFailed;
}

bool Workload::ended(End end, Kind kind) {
  for_services_of(kind, [&](Service& service) {
    service.failures = end == End::kOk ? 0 : service.failures + 1;
    if (end != End::kOk) return;
    ++service.answers;
    service.any_node.served(now_());
  });
  return end != End::kUnknown;
}

bool Workload::step_connected(Client& client, RedisClient& connection, RandomStream& random,
                              std::int32_t process, Kind kind) {
  for_services_of(kind, [&](Service& service) { service.connected.begin(connection); });
  Kind performed = kind;
  End end = End::kUnknown;
  if (transactions_ != nullptr) {
    end = transactions_->perform(connection, random, process, transaction_of(kind));
  } else if (workers_ != nullptr) {
    Workers::Kind work = work_kind_of(kind);
    end = counted_unless_refused(
        [&] { return workers_->perform(connection, random, process, work); });
    if (work == Workers::Kind::kPush) performed = Kind::kPush;
  } else {
    end = perform(client, &connection, random, process, kind);
  }
  // A guard also writes through the library, and some are refused by their node alone.
  const bool guards = kind == Kind::kGuard;
  const bool alone = guards && end == End::kOk && !connection.reached_leader();
  const bool counts = guards ? end == End::kOk && !alone : !connection.left();
  for_services_of(kind, [&](Service& service) { service.connected.end(connection); });
  for_services_of(performed,
                  [&](Service& service) { service.connected.record(connection, now_(), counts); });
  if (alone || connection.left()) return end != End::kUnknown;
  return ended(end, performed);
}

bool Workload::step(Client& client, RedisClient& connection, RandomStream& random,
                    std::int32_t process) {
  const Kind kind = pick(random);
  if (transactions_ != nullptr || workers_ != nullptr || kind == Kind::kGuard) {
    return step_connected(client, connection, random, process, kind);
  }
  for_services_of(kind, [&](Service& service) { service.any_node.begin(now_()); });
  const End end = perform(client, &connection, random, process, kind);
  for_services_of(kind, [&](Service& service) { service.any_node.end(now_()); });
  return ended(end, kind);
}

bool Workload::asked_in_vain_since(std::int64_t time) const {
  return std::any_of(services_.begin(), services_.end(), [&](const Service& service) {
    const std::optional<std::int64_t> since = service.any_node.unanswered_since(now_());
    return since && *since <= time;
  });
}

// Transactions go through the library here, which asks every node: a connection to one that is gone
// for good would take its time.
bool Workload::step_of(const OperationKind& kind, Client& client, RandomStream& random,
                       std::int32_t process, bool& served) {
  const Kind wanted = kind_of(std::string(kind.name));
  const End end = perform(client, nullptr, random, process, wanted);
  served = end == End::kOk;
  return ended(end, wanted);
}

void Workload::read_step(Client& client, RandomStream& random, std::int32_t process) {
  const bool trusting = std::any_of(mix_.begin(), mix_.end(), [](const Weighted& choice) {
    return access_of(choice.kind) == Access::kLeaseRead;
  });
  Kind kind = trusting ? Kind::kLeaseRead : Kind::kRead;
  if (workers_ != nullptr) kind = Kind::kLookAtWork;
  if (collections_ != nullptr) kind = trusting ? Kind::kLeaseQuery : Kind::kQuery;
  if (own_keys_ != nullptr) {
    kind = trusting ? Kind::kLookByLease : Kind::kLook;
    if (random.chance(1, 4)) kind = Kind::kStore;  // nobody else writes what it could read
  }
  ended(perform(client, nullptr, random, process, kind), kind);
}

Workload::End Workload::perform(Client& client, RedisClient* connection, RandomStream& random,
                                std::int32_t process, Kind kind) {
  if (own_keys_ != nullptr) {
    return counted_unless_refused(
        [&] { return own_keys_->perform(client, connection, random, process, own_kind_of(kind)); });
  }
  if (workers_ != nullptr)
    return counted_unless_refused(
        [&] { return workers_->perform(client, random, process, work_kind_of(kind)); });
  if (collections_ != nullptr)
    return counted_unless_refused(
        [&] { return collections_->perform(client, random, collection_kind_of(kind)); });
  if (transactions_ == nullptr) {
    return perform_on(keys_[random.below(keys_.size())], client, random, process, kind);
  }
  const Access access = access_of(kind);
  if (access == Access::kWrite) return transactions_->write(client, random, process);
  return transactions_->read(
      client, random, process,
      access == Access::kLeaseRead ? ReadConsistency::kLease : ReadConsistency::kLinearizable);
}

Workload::End Workload::perform_on(Key& key, Client& client, RandomStream& random,
                                   std::int32_t process, Kind kind) {
  // A counter takes no strings and a string no increments.
  if (model_ == check::Model::kKeyValue) {
    if (key.numeric && (kind == Kind::kAppend || kind == Kind::kWrite)) kind = Kind::kIncrement;
    if (!key.numeric && kind == Kind::kIncrement) kind = Kind::kAppend;
  }
  check::Invocation what;
  what.process = process;
  what.key = key.id;
  switch (kind) {
    case Kind::kRead:
      return read(client, process, key, ReadConsistency::kLinearizable);
    case Kind::kLeaseRead:
      return read(client, process, key, ReadConsistency::kLease);
    case Kind::kWrite: {
      const std::int64_t number = draw_value(random);
      const std::string value = text_of(number);
      what.function = Function::kWrite;
      what.argument = key.numeric ? check::Value::integer(number) : history_.text(value + ".");
      return write(client, process, key, what,
                   {"SET", key.name, key.numeric ? value : value + "."});
    }
    case Kind::kCas: {
      // Two in three expect what was seen last; the others must fail.
      const std::int64_t expected =
          random.chance(2, 3) ? key.last_seen
                              : static_cast<std::int64_t>(random.below(
                                    values_.distinct == 0 ? 1'000 : values_.distinct + 1));
      what.function = Function::kCas;
      what.expected = check::Value::integer(expected);
      const std::int64_t number = draw_value(random);
      what.argument = check::Value::integer(number);
      return write(client, process, key, what,
                   {"SET", key.name, text_of(number), "IFEQ", text_of(expected)});
    }
    case Kind::kAppend: {
      const std::string piece = std::to_string(next_value_++) + ".";
      what.function = Function::kAppend;
      what.argument = history_.text(piece);
      return write(client, process, key, what, {"APPEND", key.name, piece});
    }
    case Kind::kIncrement: {
      const auto by = static_cast<std::int64_t>(random.below(9)) + 1;
      what.function = Function::kIncrement;
      what.argument = check::Value::integer(by);
      return write(client, process, key, what, {"INCRBY", key.name, std::to_string(by)});
    }
    case Kind::kDelete:
      what.function = Function::kDelete;
      // One that the first release knows, and one that waits until nobody runs it.
      return write(client, process, key, what, {++deletes_ % 2 == 0 ? "DEL" : "DELEX", key.name});
    case Kind::kSetExpiring:
    case Kind::kExpire:
      return set_expiring(client, random, kind == Kind::kSetExpiring);
    case Kind::kTimeLeft:
    case Kind::kExists:
      return look_at_expiring(client, random, kind == Kind::kTimeLeft);
    default:
      SYNCHRODB_ASSERT(false, "transactions are performed elsewhere");
  }
  return End::kFailed;
}

// By SET, or by PEXPIRE of a key that is there.
Workload::End Workload::set_expiring(Client& client, RandomStream& random, bool at_once) {
  ExpiryWatch::Key key = expiry_.draw(random);
  const std::string ttl = std::to_string(key.ttl_ms);
  if (!at_once) client.write({"SET", key.name, "v"});
  key.sent = now_();
  const Outcome outcome = at_once ? client.write({"SET", key.name, "v", "PX", ttl})
                                  : client.write({"PEXPIRE", key.name, ttl});
  key.answered = now_();
  const bool ok = outcome.kind == Outcome::Kind::kOk && !outcome.reply.is_error();
  if (!ok) return counted(outcome.kind == Outcome::Kind::kUnknown ? End::kUnknown : End::kFailed);
  witnesses_.acknowledged(outcome);
  expiry_.served(key.answered);
  if (at_once || outcome.reply.number() == 1) expiry_.set(std::move(key), 2 * keys_.size());
  return counted(End::kOk);
}

Workload::End Workload::look_at_expiring(Client& client, RandomStream& random, bool time_left) {
  const ExpiryWatch::Key* chosen = expiry_.choose(random);
  const std::string name = chosen != nullptr ? chosen->name : "none";
  ExpiryWatch::Reading reading;
  reading.asked = now_();
  const Index floor = witnesses_.committed();
  const Outcome outcome =
      client.read({time_left ? "PTTL" : "GET", name}, ReadConsistency::kLinearizable);
  reading.answered = now_();
  const bool ok = outcome.kind == Outcome::Kind::kOk && !outcome.reply.is_error();
  if (!ok) return counted(End::kFailed);
  witnesses_.read(floor, outcome);
  reading.gone = time_left ? outcome.reply.number() == -2 : outcome.reply.is_nil();
  if (time_left) reading.left_ms = outcome.reply.number();
  expiry_.saw(name, reading);
  return counted(End::kOk);
}

check::Value Workload::value_of(const Key& key, const Reply& reply) {
  if (reply.kind() != Reply::Kind::kBulk) return check::Value::absent();
  if (key.numeric) return check::Value::integer(parse(reply.text()));
  return history_.text(reply.text());
}

Workload::End Workload::read(Client& client, std::int32_t process, Key& key,
                             ReadConsistency consistency) {
  check::Invocation what;
  what.process = process;
  what.key = key.id;
  what.function = Function::kRead;
  const check::OperationId id = history_.invoke(what, now_());
  const Index floor = witnesses_.committed();
  const Outcome outcome = client.read({"GET", key.name}, consistency);
  if (outcome.kind != Outcome::Kind::kOk || outcome.reply.is_error()) {
    history_.complete(id, check::Outcome::kRefused, {}, now_());
    return counted(End::kFailed);
  }
  witnesses_.read(floor, outcome);
  SOMETIMES(now_() - history_[id].invoke_time > 1'000'000'000, "a read took longer than a second");
  SOMETIMES(outcome.index.value > floor.value + 20, "a read saw far more than it had to");
  const check::Value value = value_of(key, outcome.reply);
  if (value.is_integer()) key.last_seen = value.number();
  check::Witness witness;
  if (witnesses_.one_log) {
    witness.term = outcome.term.value;
    witness.read_index = outcome.index.value;
  } else {
    reads_over_groups_.push_back({id, outcome.group, outcome.index});
  }
  history_.complete(id, check::Outcome::kOk, value, now_(), witness);
  return counted(End::kOk);
}

check::Value Workload::result_of(Function function, const Reply& reply) {
  const bool counted = function == Function::kAppend || function == Function::kIncrement ||
                       function == Function::kDelete;
  if (counted && reply.kind() == Reply::Kind::kInteger) {
    return check::Value::integer(reply.number());
  }
  return {};
}

Workload::End Workload::write(Client& client, std::int32_t process, const Key&,
                              check::Invocation what, std::vector<std::string> argv) {
  what.process = process;
  const check::OperationId id = history_.invoke(what, now_());
  const Outcome outcome = client.write(std::move(argv));
  if (outcome.session)
    sent_writes_.push_back({id, outcome.group, outcome.session, outcome.sequence});
  if (outcome.kind == Outcome::Kind::kUnknown) {
    history_.complete(id, check::Outcome::kInfo, {}, now_());
    SOMETIMES(true, "a write's outcome was unknown");
    return counted(End::kUnknown);
  }
  if (outcome.kind == Outcome::Kind::kFailed || outcome.reply.is_error()) {
    SOMETIMES(outcome.error == InternalError::kFeatureGated,
              "a command was held back until every node was upgraded");
    SOMETIMES(outcome.kind == Outcome::Kind::kFailed, "a write was certainly not executed");
    history_.complete(id, check::Outcome::kRefused, {}, now_());
    return counted(End::kFailed);
  }
  SOMETIMES(now_() - history_[id].invoke_time > 1'000'000'000, "a write took longer than a second");
  witnesses_.acknowledged(outcome);
  SOMETIMES(what.function == Function::kCas && outcome.reply.is_nil(),
            "a compare-and-set found another value");
  const bool refused_cas = what.function == Function::kCas && outcome.reply.is_nil();
  history_.complete(id, refused_cas ? check::Outcome::kFail : check::Outcome::kOk,
                    result_of(what.function, outcome.reply), now_());
  ++(refused_cas ? count_.fail : count_.ok);
  return End::kOk;  // it was served all the same
}

void Workload::locate_operations(Oracles& oracles) {
  for (const SentWrite& write : sent_writes_) {
    const auto place = oracles.places(write.group).find(write.session, write.sequence);
    if (!place) continue;
    check::Witness witness;
    witness.term = place->term.value;
    witness.index = witnesses_.one_log ? place->index.value
                                       : oracles.shards().rank_of(write.group, place->index);
    history_.set_witness(write.id, witness);
  }
  for (const ServedRead& read : reads_over_groups_) {
    check::Witness witness;
    witness.read_index = oracles.shards().rank_of(read.group, read.index);
    history_.set_witness(read.id, witness);
  }
}

bool Workload::read_all(Client& client, std::int32_t process) {
  if (transactions_ != nullptr) return transactions_->read_all(client, process) == End::kOk;
  if (own_keys_ != nullptr)
    return counted_unless_refused([&] { return own_keys_->read_all(client); }) == End::kOk;
  if (workers_ != nullptr)
    return counted_unless_refused([&] { return workers_->read_all(client); }) == End::kOk;
  if (collections_ != nullptr)
    return counted_unless_refused([&] { return collections_->read_all(client); }) == End::kOk;
  for (Key& key : keys_) {
    if (read(client, process, key, ReadConsistency::kLinearizable) != End::kOk) return false;
  }
  return true;
}

}  // namespace synchrodb::sim
