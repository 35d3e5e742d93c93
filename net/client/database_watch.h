// The client's side of a watch. Private to the client: Database::watch makes them.
#pragma once

#include <vector>

#include "engine/typed_client/watch.h"
#include "net/client/database.h"

namespace synchrodb::net {

kj::Own<DatabaseWatch> make_database_watch(Dialer& dialer, std::vector<Destination> nodes,
                                           const DatabaseOptions& options, KeysOf keys,
                                           typed::WatchStart start, Quiet quiet);

}  // namespace synchrodb::net
