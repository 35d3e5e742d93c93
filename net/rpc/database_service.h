// What client programs may ask of a node: the Cap'n Proto adapter of TypedService.
#pragma once

#include "engine/server/typed/typed_service.h"
#include "engine/wire/database.capnp.h"
#include "net/loop/loop.h"
#include "net/rpc/node_service.h"

namespace synchrodb::net {

// The gate gives that service to clients that log in; its `administration` is left to the caller.
// Both arguments outlive the gate and its capabilities.
NodeGate make_node_gate(Loop& loop, const ServerParts& parts);

}  // namespace synchrodb::net
