// The commands about a connection: the rows of each source.
#pragma once

#include <span>

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

std::span<const ServerCommand> client_family();
std::span<const ServerCommand> connection_family();
std::span<const ServerCommand> pubsub_family();

}  // namespace synchrodb
