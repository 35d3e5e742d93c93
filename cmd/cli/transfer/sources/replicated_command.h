// What a command in a replication stream or an append-only file does to keys.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "cmd/cli/transfer/link.h"
#include "engine/commands/command_spec.h"

namespace synchrodb::cli::transfer {

// `command` is in lower case.
bool changes_data(std::string_view command);

std::uint64_t database_in(std::string_view word);

// The keys that a call in `database` names, and the one that MOVE or COPY creates in another
// database. `spec` accepts the call.
std::vector<KeyName> keys_of_command(const CommandSpec& spec, std::uint64_t database, Words words);

}  // namespace synchrodb::cli::transfer
