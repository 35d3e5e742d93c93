// What Redis Sentinel tells clients. Every node is a sentinel, the meta group's leader is the
// master, and the other members are its replicas.
#pragma once

#include <string>
#include <vector>

#include "engine/commands/command_spec.h"
#include "engine/server/commands/call/server_context.h"

namespace synchrodb {

// Whether clients make this call to a sentinel, to find their master or to hear of a new one.
bool is_sentinel_discovery(const CommandSpec& command, const std::vector<std::string>& argv);

// Tells this node's subscribers of +switch-master that `before` has a successor.
void announce_new_master(ServerContext& context, NodeId before);

}  // namespace synchrodb
