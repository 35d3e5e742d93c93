// What simulated clients do: operations on a few keys, recorded as a history for the checkers.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "engine/router/client.h"
#include "sim/check/check.h"
#include "sim/check/history/history.h"
#include "sim/clients/operation_count.h"
#include "sim/clients/redis_client.h"
#include "sim/clients/transactions.h"
#include "sim/clients/workers.h"
#include "sim/oracle/oracles.h"
#include "sim/plan/plan.h"
#include "sim/plan/workload_table.h"
#include "sim/workload/collections/collections.h"
#include "sim/workload/expiry_watch.h"
#include "sim/workload/own_keys.h"
#include "sim/workload/service.h"

namespace synchrodb::sim {

class Workload {
 public:
  // Who judges operations by their place in the log, beside the checkers.
  struct Witnesses {
    std::function<void(const Outcome&)> acknowledged;  // a write is the entry that it names
    std::function<Index()> committed;                  // Oracles::last_position()
    // A linearizable read, invoked when `floor` was committed, saw the state that it names.
    std::function<void(Index floor, const Outcome&)> read;
    // See ExpiryWatch.
    std::function<std::vector<std::int64_t>()> clock_errors;
    // False: there are several groups, and indexes do not order their operations.
    bool one_log = true;
    // Whether the newest feature level is in force at every leader.
    std::function<bool()> upgraded = {};
    std::function<void(const Violation&)> contradicted = {};
  };

  struct Values {
    std::size_t bytes = 0;       // how long written strings are at least
    std::uint64_t distinct = 0;  // so many are written to registers, again and again; 0: each once
    std::uint64_t receipt_percent = 0;  // see Queues
  };

  // `now`: true time in nanoseconds since the start of the run.
  Workload(const WorkloadPlan& plan, Values values, std::function<std::int64_t()> now,
           Witnesses witnesses);

  // Performs one operation, drawn from `random`, as `process`, and records it. Parks. Returns true
  // if the process may go on, false if its operation is open for ever: Jepsen then uses a new
  // process. Transactions go through `connection`, everything else through the library.
  bool step(Client& client, RedisClient& connection, RandomStream& random, std::int32_t process);

  // The same for a client that only reads, by lease where the plan has such reads.
  void read_step(Client& client, RandomStream& random, std::int32_t process);

  // The kinds of operation that the plan's mix has.
  std::span<const OperationKind> kinds() const { return kinds_; }
  // Performs one of such a kind; `served` tells whether it was. Returns as step() does.
  bool step_of(const OperationKind& kind, Client& client, RandomStream& random,
               std::int32_t process, bool& served);

  // A linearizable read of every key, recorded. False as soon as one fails.
  bool read_all(Client& client, std::int32_t process);

  // Tells the history where each write took effect, unanswered ones too, so that the checkers need
  // not guess. (A reply names the entry that it answered, which may be a repetition.) Once, at the
  // end.
  void locate_operations(Oracles& oracles);

  const check::History& history() const { return history_; }
  check::Model model() const { return model_; }
  const OperationCount& count() const {
    return transactions_ != nullptr ? transactions_->count() : count_;
  }
  const ExpiryWatch& expiry() const { return expiry_; }
  // The first wrong reply, in a workload that checks replies itself. Once, at the end.
  std::optional<std::string> wrong_answer(const Oracles& oracles);
  // Of a workload of transactions, which has no other history; null: of another one.
  const check::TransactionHistory* transactions() const {
    return transactions_ == nullptr ? nullptr : &transactions_->history();
  }
  // What the clients of step() ask for: writes, reads and lease reads, then each kind of the mix.
  std::span<const Service> services() const { return services_; }
  // Whether somebody has asked for one of the services in vain since `time` or longer.
  bool asked_in_vain_since(std::int64_t time) const;

 private:
  using End = Transactions::End;
  // In the order of services().
  enum class Access : std::uint8_t { kWrite, kRead, kLeaseRead };
  enum class Kind : std::uint8_t {
    kRead,
    kLeaseRead,
    kWrite,
    kCas,
    kAppend,
    kIncrement,
    kDelete,
    kSetExpiring,
    kExpire,
    kTimeLeft,
    kExists,
    kMulti,  // and the others of Transactions::Kind
    kWatch,
    kTogether,
    kByLease,
    kPipelined,
    kScripted,
    kStore,  // and the others of OwnKeys::Kind
    kRevise,
    kMove,
    kGuard,
    kLook,
    kLookByLease,
    kScan,
    kAnyWrite,
    kPush,  // and the others of Workers::Kind
    kTake,
    kLookAtWork,
    kCommand,  // and the others of Collections::Kind
    kTransaction,
    kBlockingPop,
    kQuery,
    kLeaseQuery
  };
  struct Weighted {
    Kind kind;
    std::uint64_t weight;
    std::size_t service;
  };
  struct Key {
    std::string name;
    check::KeyId id;
    bool numeric;
    std::int64_t last_seen = 0;  // a value that a CAS may well expect
  };
  static Kind kind_of(const std::string& name);
  static Access access_of(Kind kind);
  // Calls visit(Service&) for those that an operation of this kind belongs to.
  template <class Visit>
  void for_services_of(Kind kind, Visit visit);
  // The text that is written for a number: digits, then dots up to value_bytes_.
  std::string text_of(std::int64_t value) const;
  // For a register.
  std::int64_t draw_value(RandomStream& random);

  Kind pick(RandomStream& random) const;
  // Through the library; `connection`, which may be null, is for what needs one.
  End perform(Client& client, RedisClient* connection, RandomStream& random, std::int32_t process,
              Kind kind);
  End perform_on(Key& key, Client& client, RandomStream& random, std::int32_t process, Kind kind);
  static Transactions::Kind transaction_of(Kind kind);
  static OwnKeys::Kind own_kind_of(Kind kind);
  static Workers::Kind work_kind_of(Kind kind);
  static Collections::Kind collection_kind_of(Kind kind);
  // Adds it to count().
  End counted(End end);
  // Performs and counts an operation that may need an upgrade. A refusal is service, but only if
  // the operation began before the upgrade was complete.
  End counted_unless_refused(const std::function<End()>& operation);
  // Tells its services. True if it is certain how it ended.
  bool ended(End end, Kind kind);
  End read(Client& client, std::int32_t process, Key& key, ReadConsistency consistency);
  End write(Client& client, std::int32_t process, const Key& key, check::Invocation invocation,
            std::vector<std::string> argv);
  // On keys of their own, which the history does not know.
  End set_expiring(Client& client, RandomStream& random, bool at_once);
  bool step_connected(Client& client, RedisClient& connection, RandomStream& random,
                      std::int32_t process, Kind kind);
  End look_at_expiring(Client& client, RandomStream& random, bool time_left);
  check::Value result_of(check::Function function, const Reply& reply);
  check::Value value_of(const Key& key, const Reply& reply);

  std::vector<OperationKind> kinds_;
  std::function<std::int64_t()> now_;
  Witnesses witnesses_;
  Values values_;
  check::History history_;
  check::Model model_;
  bool text_values_;
  std::vector<Key> keys_;
  std::vector<Weighted> mix_;
  std::uint64_t total_weight_ = 0;
  std::int64_t next_value_ = 1;  // that was never written
  std::uint64_t deletes_ = 0;
  struct SentWrite {
    check::OperationId id;
    GroupId group;
    SessionId session;
    std::uint64_t sequence;
  };
  std::vector<SentWrite> sent_writes_;
  struct ServedRead {
    check::OperationId id;
    GroupId group;
    Index index;
  };
  std::vector<ServedRead> reads_over_groups_;
  OperationCount count_;
  ExpiryWatch expiry_;
  std::unique_ptr<Transactions> transactions_;
  std::unique_ptr<OwnKeys> own_keys_;
  std::unique_ptr<Workers> workers_;
  std::unique_ptr<Collections> collections_;
  std::vector<Service> services_{{"write"}, {"read"}, {"lease read"}};
};

}  // namespace synchrodb::sim
