// Finds the routing scope of a request.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/commands/table/command_table.h"
#include "engine/placement/routing_scope.h"
#include "engine/requests/command.h"
#include "engine/requests/request_reader.h"

namespace synchrodb {

RoutingScope routing_scope_of(const RequestViews& request, bool transaction);
RoutingScope routing_scope_of(const Request& request);
RoutingScope routing_scope_of(const std::vector<std::string>& argv);
RoutingScope routing_scope_of(const CommandSpec& command, Args args);

// The error for a script's command that needs what is not served here; `shards` may be null.
std::optional<Reply> refuse_in_script(const ShardState* shards, const CommandSpec& command,
                                      Args args);

}  // namespace synchrodb
