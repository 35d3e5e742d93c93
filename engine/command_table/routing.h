// Finds the routing scope of a request.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "engine/command_table/command_table.h"
#include "engine/placement/routing_scope.h"
#include "engine/requests/command.h"
#include "engine/requests/request_reader.h"

namespace synchrodb {

// A command above `feature_level` has no keys, as on a node that does not know it.
RoutingScope routing_scope_of(const RequestViews& request, bool transaction,
                              std::uint32_t feature_level = kFeatureLevel);
RoutingScope routing_scope_of(const Request& request);
RoutingScope routing_scope_of(const std::vector<std::string>& argv);

// The database into which a command puts keys; empty: the connection's. Commands that differ in
// this never share an entry. It would give keys of one name in two databases the same version, and
// WATCH could not tell them apart after a SWAPDB.
std::string_view destination_of(const std::vector<std::string>& argv);

// Whether the command may touch its keys in a second database, which an argument names.
bool names_database(std::string_view name);

}  // namespace synchrodb
