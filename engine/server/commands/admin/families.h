// The commands about administration: the rows of each source.
#pragma once

#include <span>

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

std::span<const ServerCommand> admin_family();
std::span<const ServerCommand> config_family();
std::span<const ServerCommand> refused_family();

}  // namespace synchrodb
