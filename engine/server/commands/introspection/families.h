// The commands about what commands and modules there are: the rows of each source.
#pragma once

#include <span>

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

std::span<const ServerCommand> command_family();
std::span<const ServerCommand> module_family();

}  // namespace synchrodb
