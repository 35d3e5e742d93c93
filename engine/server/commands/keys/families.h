// The commands about how values are held: the rows of each source.
#pragma once

#include <span>

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

std::span<const ServerCommand> debug_family();
std::span<const ServerCommand> memory_family();
std::span<const ServerCommand> object_family();

}  // namespace synchrodb
