// The rows of all families as one table, and lookup by name.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/commands/command_keys.h"
#include "engine/commands/command_spec.h"

namespace synchrodb {

// Every command that clients may send to the engine, in alphabetical order; subcommands only within
// their containers.
std::span<const CommandSpec> command_table();

// Case-insensitive; null if there is no such command. The result points into command_table().
const CommandSpec* find_command(std::string_view name);
// The same for a command in a request, which may also be one that only nodes send.
const CommandSpec* find_any_command(std::string_view name);

// Commands, in capitals, and features that came after `level` (feature_level.h); for people.
std::vector<std::string> features_above(std::uint32_t level);

}  // namespace synchrodb
