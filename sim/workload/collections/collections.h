// Clients that share a few keys of one type, or a few channels: single commands,
// transactions and blocking pops. Every reply is checked against a sequential model (replay.h).
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "engine/router/client.h"
#include "sim/clients/transactions.h"
#include "sim/oracle/oracles.h"
#include "sim/workload/collections/commands.h"
#include "sim/workload/collections/replay.h"

namespace synchrodb::sim {

class Collections {
 public:
  enum class Kind : std::uint8_t { kCommand, kTransaction, kBlockingPop, kRead, kLeaseRead };
  using End = Transactions::End;

  // `committed`: Oracles::last_position(). `on_read`: a read that began when `floor` was committed
  // saw the state that its outcome names.
  Collections(const Repertoire& repertoire, CommandDraw draw, std::function<Index()> committed,
              std::function<void(Index floor, const Outcome&)> on_read);

  // Both park.
  End perform(Client& client, RandomStream& random, Kind kind);
  End read_all(Client& client);

  // The first contradiction, in words. Once, at the end; clients may still be amid their commands.
  std::optional<std::string> judge(const Oracles& oracles);

 private:
  struct Write {
    Request request;     // the client library fills in its name before sending it
    Index floor;         // committed when it began
    Index ceiling = {};  // committed when it ended
    Outcome::Kind outcome = Outcome::Kind::kUnknown;
    std::string reply = {};
    GroupId group = kMetaGroup;  // of the request's name
    bool ended = false;
  };

  End write(Client& client, RandomStream& random, Kind kind);
  // From this position on, the writes that took effect cannot all be found.
  Index horizon_over_groups() const;
  End read(Client& client, Argv argv, ReadConsistency consistency);
  // Adds it to `placed` if it took effect. Returns what contradicts its outcome or real time.
  std::optional<std::string> place(Write& write, const Oracles& oracles,
                                   std::vector<PlacedWrite>& placed);

  const Repertoire& repertoire_;
  CommandDraw draw_;
  std::function<Index()> committed_;
  std::function<void(Index, const Outcome&)> on_read_;
  std::deque<Write> writes_;
  std::vector<PlacedRead> reads_;
};

}  // namespace synchrodb::sim
