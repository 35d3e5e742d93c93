// What client programs may ask of a node: the Cap'n Proto adapter of TypedService.
#pragma once

#include "engine/server/typed/typed_service.h"
#include "engine/wire/database.capnp.h"
#include "net/loop/loop.h"
#include "net/rpc/node_service.h"

namespace synchrodb::net {

// Gives that service to clients that log in. Both outlive the gate and its capabilities.
ClientGate make_client_gate(Loop& loop, const ServerParts& parts);

}  // namespace synchrodb::net
