// The client's side of a watch. Private to the client: Database::watch makes them.
#pragma once

#include <vector>

#include "net/client/database.h"

namespace synchrodb::net {

// As `watch` of database.capnp has them.
struct WatchStart {
  std::uint64_t from = 0;
  Position after = {};
};

kj::Own<DatabaseWatch> make_database_watch(Dialer& dialer, std::vector<Destination> nodes,
                                           const DatabaseOptions& options, KeysOf keys,
                                           WatchStart start, Quiet quiet);

}  // namespace synchrodb::net
