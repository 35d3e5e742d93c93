// What Redis Sentinel tells clients. Every node is a sentinel, the meta group's leader is the
// master, and the other members are its replicas.
#pragma once

#include <string>
#include <vector>

#include "engine/commands/command_spec.h"
#include "engine/server/commands/call/command_list.h"
#include "engine/server/commands/call/server_context.h"

namespace synchrodb {

// Whether clients make this call to a sentinel, to find their master or to hear of a new one.
bool is_sentinel_discovery(const CommandSpec& command, const std::vector<std::string>& argv);

// Whether the call subscribes to nothing but the channels of Sentinel's events, by their names.
bool subscribes_only_to_sentinel(const CommandSpec& command, const std::vector<std::string>& argv);

// For each pattern of a PSUBSCRIBE. With `sentinel-auth no`, a client may subscribe to a pattern
// that its user may not, and then hears only Sentinel's events by it. True: it is such a one, and
// has been added to ClientState::sentinel_patterns.
bool subscribe_to_sentinel_alone(ServerCall& call, const std::string& pattern);

// Tells this node's subscribers that `before` has a successor. `is_lost`: it has not handed over.
void announce_new_master(ServerContext& context, NodeId before, bool is_lost);

}  // namespace synchrodb
