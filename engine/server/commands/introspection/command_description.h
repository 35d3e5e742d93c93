// The rows of both tables in Redis' words, as COMMAND and ACL CAT report them.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "engine/command_table/command_table.h"
#include "engine/commands/categories.h"
#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

// A row with its subcommands, which the two tables keep in different places.
struct CommandDescription {
  const CommandSpec* spec = nullptr;
  std::vector<CommandDescription> subcommands;
};

// `table` is the server's; the engine's is looked at too.

// By full name ("get", "client|id"), ignoring case.
std::optional<CommandDescription> find_description(ServerCommandTable table,
                                                   std::string_view full_name);

// Every top-level command of both tables, by name.
std::vector<CommandDescription> all_descriptions(ServerCommandTable table);

// Redis' words, in its order: "write", "denyoom" ...
std::vector<std::string_view> flag_names(const CommandDescription& command);
// Without the '@': "keyspace", "read" ...
std::vector<std::string_view> category_names(const CommandDescription& command);

// None for a container: its subcommands have them.
std::span<const KeySpec> reported_key_specs(const CommandDescription& command);

std::vector<std::string_view> split(std::string_view text, std::string_view separator);

}  // namespace synchrodb
