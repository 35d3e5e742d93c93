// Clients that are shown every command that this node is asked for: MONITOR.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "engine/server/commands/clients/client_state.h"

namespace synchrodb {

class Monitors {
 public:
  // Until remove(), which must come before the client ends.
  void add(ClientState& client);
  void remove(ClientState& client);
  bool none() const { return clients_.empty(); }

  // A command of `from`, at this civil time.
  void show(const ClientState& from, const std::vector<std::string>& argv, std::int64_t wall_us);

 private:
  std::map<std::uint64_t, ClientState*> clients_;  // by id: in the order in which they came
};

}  // namespace synchrodb
