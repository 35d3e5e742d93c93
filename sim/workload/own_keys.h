// Clients that keep to keys of their own, as most of an application's do: whatever others do, and
// whatever befalls the nodes, each is answered as by a Redis that it has to itself.
//
// All kinds of commands on strings, with times to live that never end in a run; WATCH on keys that
// change, vanish, expire or come back; SCAN while others delete.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/workload/operations.h"
#include "sim/workload/reference.h"

namespace synchrodb::sim {

class OwnKeys final : public Operations {
 public:
  explicit OwnKeys(std::uint32_t clients) : owners_(clients) {}

  Route route_of(std::string_view kind) const override {
    return kind == "guard" ? Route::kBoth : Route::kLibrary;
  }
  std::string_view draw_read(RandomStream& random, bool by_lease) const override;
  End perform(Call& call) override;
  End read_all(Client& client, std::int32_t process) override;

 private:
  enum class Kind : std::uint8_t {
    kStore,    // SET and its relatives
    kRevise,   // what depends on the value, or on its time to live
    kMove,     // RENAME, COPY
    kGuard,    // WATCH … EXEC
    kLook,     // reads
    kByLease,  // the same, from a leader that trusts its lease
    kScan,
    kAnyWrite,  // of any type, on keys that are nobody's own
  };
  using Argv = std::vector<std::string>;
  struct Owner {
    std::string prefix;
    std::uint32_t renewed = 0;
    Reference keys;
    bool watching = false;  // since a transaction that never came to its EXEC
  };

  struct Pipeline {
    enum class Told : std::uint8_t { kOwn, kOfExec, kAborted };
    // Which reply tells of a command, and how.
    struct Expected {
      Argv command;
      std::size_t place;
      Told told;
    };
    void add(Argv command) {
      expected.push_back({command, commands.size(), Told::kOwn});
      commands.push_back(std::move(command));
    }
    std::vector<Argv> commands;
    std::vector<Expected> expected;
  };

  Owner& owner_of(std::int32_t process);
  // Nobody knows what became of a command: it may still be executed. New names, then.
  static void forsake(Owner& owner) { owner.prefix.clear(); }

  Argv draw_store(RandomStream& random, const Owner& owner);
  Argv draw_revision(RandomStream& random, const Owner& owner);
  static Argv draw_move(RandomStream& random, const Owner& owner);
  static Argv draw_look(RandomStream& random, const Owner& owner);

  End write(Client& client, Owner& owner, const Argv& argv);
  End read(Client& client, Owner& owner, const Argv& argv, ReadConsistency consistency);
  End scan(Client& client, RandomStream& random, Owner& owner);
  static End write_anything(Client& client, RandomStream& random);
  // Has the key watched; nothing: that failed. Else what GET answered.
  static std::optional<Reply> watch(RedisClient& connection, Owner& owner, const std::string& key);
  // MULTI … EXEC, and what EXEC answered; nothing: nobody knows.
  static std::optional<Reply> execute(RedisClient& connection, Owner& owner,
                                      std::vector<Argv> commands);
  End guard(Client& client, RedisClient& connection, RandomStream& random, Owner& owner);
  // A transaction of which one command was refused: nothing of it may be done.
  End spoil(RedisClient& connection, RandomStream& random, Owner& owner);
  End outlast(Client& client, RedisClient& connection, RandomStream& random, Owner& owner);
  // Reads, writes and transactions, sent without waiting: they take effect in their order.
  End pipeline(RedisClient& connection, RandomStream& random, Owner& owner);
  Argv draw_any(RandomStream& random, const Owner& owner);
  void add_transaction(RandomStream& random, const Owner& owner, Pipeline& pipeline);
  // Does something to the key, or nothing; `touched` tells which.
  End meddle(Client& client, RandomStream& random, Owner& owner, const std::string& key,
             bool& touched);
  void compare(Owner& owner, const Argv& argv, const Reply& reply);

  std::vector<Owner> owners_;
  std::int64_t next_value_ = 1;
};

std::unique_ptr<Workload> make_own_key_clients(const WorkloadContext& context);

}  // namespace synchrodb::sim
