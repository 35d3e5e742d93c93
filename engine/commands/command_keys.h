// What follows from a command's row for one call: its keys, its routing scope, and whether it
// writes. Every function expects a number of arguments that the command accepts.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/commands/command_spec.h"
#include "engine/placement/routing_scope.h"

namespace synchrodb {

// The positions in argv that may hold keys. A malformed call gets a best guess, and a word that
// only looks like a key may be among them. Groups check these words for ownership and locks when
// they apply an entry, so a change of the result needs a feature level.
std::vector<std::size_t> key_positions(const CommandSpec& spec, Args argv);
std::vector<std::size_t> key_positions(const CommandSpec& spec, std::span<const std::string> argv);

// The keys as Redis finds them, for COMMAND GETKEYS. None if a number of keys is wrong.
std::vector<KeyUse> reported_keys(const CommandSpec& spec, Args argv);

// Adds what the call needs to the scope of its request. The same caution as for key_positions().
void add_to_scope(const CommandSpec& spec, Args argv, RoutingScope& scope);
RoutingScope routing_scope_of(const CommandSpec& spec, Args argv);

// The error for a script's command that needs what is not served here; `shards` may be null.
std::optional<Reply> refuse_in_script(const ShardState* shards, const CommandSpec& spec, Args argv);

// Whether the call changes nothing, and so needs no entry of the log.
bool only_reads(const CommandSpec& spec, std::span<const std::string> argv);

}  // namespace synchrodb
