// The capabilities of a watch, as TypedService needs and gives them.
#pragma once

#include <memory>

#include "engine/server/typed/watch_registry.h"
#include "engine/wire/database.capnp.h"
#include "net/loop/loop.h"

namespace synchrodb::net {

void write_position(const LogPosition& position, capnp::List<std::uint64_t>::Builder out);

// The loop outlives the result.
std::unique_ptr<Watcher> make_watcher(Loop& loop, wire::Watcher::Client client);
// The watch ends when the capability is dropped.
wire::Watch::Client make_watch_capability(std::unique_ptr<WatchHandle> handle);

}  // namespace synchrodb::net
