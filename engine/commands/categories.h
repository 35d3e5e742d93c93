// Redis' ACL categories, which follow from a command's row. A script's permissions are checked when
// its entry is applied, so a change of a command's categories needs a feature level.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "engine/commands/command_spec.h"

namespace synchrodb {

// Redis calls a command a write only if it changes keys itself, and leaves it to the subcommands of
// a container to say what they do.
CommandFlags reported_flags(const CommandSpec& spec);

// Without the '@', in Redis' order: "keyspace", "read" ...
std::span<const std::string_view> all_categories();
// `category`: a position in all_categories().
bool is_in_category(const CommandSpec& spec, std::size_t category);

}  // namespace synchrodb
