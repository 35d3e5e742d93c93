// What applications do: MULTI and EXEC, WATCH, several keys in one command, scripts, and commands
// sent without waiting for answers. Recorded for the checker of transactions (check/transactions/).
//
// Lists are strings that only grow, by APPEND. Registers are set by every command that does it, now
// and then with a time to live that never ends in a run, or deleted and made anew within one
// transaction. No value is written twice; a key that had its share of them is left for a new one.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "engine/router/client.h"
#include "sim/check/transactions/transaction_history.h"
#include "sim/clients/redis_client.h"
#include "sim/verdict/operation_count.h"

namespace synchrodb::sim {

class Transactions {
 public:
  enum class Kind : std::uint8_t {
    kMulti,      // MULTI … EXEC
    kWatch,      // WATCH and GET, then MULTI … EXEC on the strength of what was read
    kTogether,   // MGET of several keys
    kByLease,    // the same; a plan that has it makes the servers read by lease
    kPipelined,  // commands on their own, sent together
    kScripted,   // commands that a Lua script calls
  };

  // How a transaction ended. Of several that were sent together, the worst. kTooEarly: refused
  // until every node is upgraded.
  enum class End : std::uint8_t { kOk, kFailed, kUnknown, kTooEarly };

  // `clients`: how far process numbers of one client are apart. `value_bytes`: how long the values
  // of registers are at least. `sharded`: the run has several groups. `now`: true time in
  // nanoseconds since the start of the run.
  Transactions(check::TransactionKind kind, std::uint32_t keys, std::uint32_t clients,
               std::size_t value_bytes, bool sharded, std::function<std::int64_t()> now);

  // Each parks, and records what it did as `process`, which is lost if the end is unknown.
  End perform(RedisClient& client, RandomStream& random, std::int32_t process, Kind kind);
  // Through the client library, which asks every node until one serves.
  End write(Client& client, RandomStream& random, std::int32_t process);
  End read(Client& client, RandomStream& random, std::int32_t process, ReadConsistency consistency);
  // Every key that was ever written.
  End read_all(Client& client, std::int32_t process);

  const check::TransactionHistory& history() const { return history_; }
  // Each of those that were sent together counts.
  const OperationCount& count() const { return count_; }

 private:
  struct Key {
    std::string name;
    std::uint32_t id;
  };
  // One micro-operation, and where its answer stands.
  struct Piece {
    check::MicroKind kind;
    std::uint32_t key;
    check::ValueId value = check::kAbsentValue;  // written or appended
    std::size_t command = 0;
    std::size_t element = kWhole;  // of the command's reply
  };
  static constexpr std::size_t kWhole = ~std::size_t{0};
  struct Commands {
    std::vector<std::vector<std::string>> argv;
    std::vector<Piece> pieces;
  };
  struct Answers {
    End end;
    std::vector<Reply> replies;  // kOk: one a command
  };

  bool lists() const { return history_.kind() == check::TransactionKind::kListAppend; }
  Key make_key();
  // Puts new keys in the place of those that had their share of values.
  void renew_keys();
  const Key& choose(RandomStream& random) { return keys_[random.below(keys_.size())]; }
  std::vector<Key> choose_several(RandomStream& random);
  // Each adds one command.
  void add_read(const Key& key, Commands& commands) const;
  void add_reads(const std::vector<Key>& keys, Commands& commands) const;
  // `may_read`: it may be one that answers with the value before.
  void add_write(RandomStream& random, const Key& key, Commands& commands, bool may_read = true);
  void add_writes(RandomStream& random, Commands& commands);
  // One to four, or more where some belong together.
  void add_several(RandomStream& random, Commands& commands);

  End multi(RedisClient& client, RandomStream& random, std::int32_t process);
  End watch(RedisClient& client, RandomStream& random, std::int32_t process);
  End together(RedisClient& client, RandomStream& random, std::int32_t process);
  End pipelined(RedisClient& client, RandomStream& random, std::int32_t process);
  End scripted(RedisClient& client, RandomStream& random, std::int32_t process);
  // All commands from `from` on as one transaction, which is discarded instead if `discard`.
  static Answers execute(RedisClient& client, const Commands& commands, std::size_t from,
                         bool discard);

  End complete(check::TransactionId id, const std::vector<Piece>& pieces, const Answers& answers);
  void add_answered(const Piece& piece, const Reply& reply);
  std::vector<check::ValueId> elements_of(const std::string& text);

  check::TransactionHistory history_;
  OperationCount count_;
  std::size_t value_bytes_;
  bool sharded_;
  std::function<std::int64_t()> now_;
  std::vector<Key> keys_;
  std::vector<Key> old_keys_;
  std::vector<std::uint32_t> writes_;  // by key
  std::int64_t next_value_ = 1;
  std::int32_t clients_;
  std::int32_t next_process_;  // of commands that were sent together, by client 0
};

}  // namespace synchrodb::sim
