// The Unix socket for Redis clients.
#pragma once

#include "engine/server/options/server_options.h"
#include "net/loop/loop.h"

namespace synchrodb::net {

// Listens at `unixsocket`, which is removed with the result. A socket that a killed server has left
// is replaced; anything else there stays. Throws a kj::Exception that names the option.
kj::Own<kj::ConnectionReceiver> listen_at_unix_socket(Loop& loop, const NetworkSettings& settings);

}  // namespace synchrodb::net
