// The rows of all families as one table. The commands about keys have theirs in
// engine/command_table/command_table.h; COMMAND sees both.
#pragma once

#include <string_view>

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

ServerCommandTable server_commands();

// Case-insensitive; null if there is no such command.
const ServerCommand* find_server_command(std::string_view name);

}  // namespace synchrodb
