// What client programs may ask of a node: the Cap'n Proto adapter of TypedService.
#pragma once

#include "engine/server/typed/typed_service.h"
#include "engine/wire/database.capnp.h"
#include "net/loop/loop.h"

namespace synchrodb::net {

// For a client who may read and write. Both outlive the capability.
wire::Database::Client make_database_service(Loop& loop, TypedService& service);

}  // namespace synchrodb::net
