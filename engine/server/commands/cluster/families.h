// The commands about the cluster: the rows of each source.
#pragma once

#include <span>

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

std::span<const ServerCommand> cluster_family();
std::span<const ServerCommand> sentinel_family();

}  // namespace synchrodb
