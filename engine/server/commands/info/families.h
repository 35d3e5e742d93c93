// The commands about statistics: the rows of each source.
#pragma once

#include <span>

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

std::span<const ServerCommand> info_family();
std::span<const ServerCommand> latency_family();
std::span<const ServerCommand> slow_log_family();

}  // namespace synchrodb
