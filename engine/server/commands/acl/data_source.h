// Where the data comes from that a call shows or changes. That decides how sure a node that has
// just started must be of the users before it allows the call.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "engine/server/commands/call/server_context.h"

namespace synchrodb {

enum class DataSource : std::uint8_t {
  kNone,      // it is about the connection or the server, or is only queued
  kThisNode,  // a READONLY read, or a subscription
  kLeader,
};

// `command` accepts `argv`.
DataSource data_source_of(ServerContext& context, const ClientState& client,
                          const CommandSpec& command, const std::vector<std::string>& argv);

}  // namespace synchrodb
