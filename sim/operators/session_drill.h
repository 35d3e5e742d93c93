// Writes as programs of the typed API do, under all faults: in a session that they number
// themselves, through two gateways at once, and sometimes giving up.
//
// Each write increments some counters. It must count once, every answer to it must be the same, and
// one that was given up must not count after the next one is answered. Unless sessions are evicted,
// none may count that begins after its session was closed, and only a closed session expires.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/router/client.h"

namespace synchrodb::sim {

class SessionDrill {
 public:
  // Of the counters, which are in the first database.
  static constexpr std::string_view kPrefix = "typed:";

  // `wrong` is told of an answer that cannot be right. `random` outlives the drill.
  // `evicts`: the groups may run out of room for sessions.
  SessionDrill(RandomStream& random, std::function<void(std::string)> wrong, bool evicts)
      : random_(random), wrong_(std::move(wrong)), evicts_(evicts) {}

  // Sends the next write, or the last one again if it has no answer yet. Parks.
  void write(Client& client);
  // As another gateway, which has got a copy of the latest write. Parks.
  void repeat(Client& client);
  // As another gateway, too. Parks.
  void close(Client& client);
  // That a write was told for the counter's value; 0: none was.
  std::uint64_t version_of(const std::string& counter, std::int64_t value) const;

 private:
  struct Bounds {
    std::int64_t least = 0;
    std::int64_t most = 0;
  };

  void open(Client& client);
  void draw_next();
  Outcome send(Client& client, const Request& request);
  // Whether it is an answer to the write. All of them must agree.
  bool compare(const Request& request, const Outcome& outcome);
  void judge(const Reply& reply);
  void settle(Client& client);
  void found(const std::string& counter, std::int64_t value, std::int64_t least);

  RandomStream& random_;
  std::function<void(std::string)> wrong_;
  const bool evicts_;
  std::set<SessionId> asked_to_close_;
  Request request_;  // the latest; without a session: none is open
  bool pending_ = false;
  SessionId closed_;                        // the last one
  std::map<std::string, Bounds> counters_;  // of the session
  std::map<RequestName, Reply> replies_;
  std::map<std::pair<std::string, std::int64_t>, std::uint64_t> versions_;
};

}  // namespace synchrodb::sim
