// Clients that share a few keys of one type, or a few channels: single commands,
// transactions and blocking pops. Every reply is checked against a sequential model (replay.h).
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "sim/oracle/oracles.h"
#include "sim/workload/collections/commands.h"
#include "sim/workload/collections/replay.h"
#include "sim/workload/operations.h"

namespace synchrodb::sim {

class Collections final : public Operations {
 public:
  Collections(const Repertoire& repertoire, CommandDraw draw, Oracles& oracles);

  std::string_view draw_read(RandomStream& /*random*/, bool by_lease) const override {
    return by_lease ? "lease-query" : "query";
  }
  End perform(Call& call) override;
  End read_all(Client& client, std::int32_t process) override;
  void check(Findings& findings) override;

 private:
  enum class Kind : std::uint8_t { kCommand, kTransaction, kBlockingPop, kRead, kLeaseRead };
  struct Write {
    Request request;     // the client library fills in its name before sending it
    Index floor;         // committed when it began
    Index ceiling = {};  // committed when it ended
    Outcome::Kind outcome = Outcome::Kind::kUnknown;
    std::string reply = {};
    GroupId group = kMetaGroup;  // of the request's name
    bool ended = false;
  };

  // The first contradiction, in words. Clients may still be amid their commands.
  std::optional<std::string> judge(const Oracles& oracles);
  End write(Client& client, RandomStream& random, Kind kind);
  // From this position on, the writes that took effect cannot all be found.
  Index horizon_over_groups() const;
  End read(Client& client, Argv argv, ReadConsistency consistency);
  // Adds it to `placed` if it took effect. Returns what contradicts its outcome or real time.
  std::optional<std::string> place(Write& write, const Oracles& oracles,
                                   std::vector<PlacedWrite>& placed);

  const Repertoire& repertoire_;
  CommandDraw draw_;
  Oracles& oracles_;
  std::deque<Write> writes_;
  std::vector<PlacedRead> reads_;
};

std::unique_ptr<Workload> make_collection_clients(const WorkloadContext& context);

}  // namespace synchrodb::sim
