// CLIENT LIST, KILL and UNBLOCK. They cover the connections of the other members too, if
// ServerContext::sees_all_nodes() says so, and park to ask them.
#pragma once

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

Reply client_list(ServerCall& call);
Reply client_kill(ServerCall& call);
Reply client_unblock(ServerCall& call);

}  // namespace synchrodb
