// MODULE: there are none. And what COMMAND tells of FUNCTION and SCRIPT, which the state machine
// executes (engine/kv/scripts/).
#include "net/commands/families.h"
#include "net/commands/replies.h"
#include "net/commands/server_commands.h"

namespace synchrodb::net {
namespace {

using namespace trait;

Reply empty_array(Call&) {
  return Reply::array({});
}

constexpr std::uint32_t kScripts = kNoScript | kScriptingCategory;

namespace function_table {
constexpr CommandGroup kGroup = CommandGroup::kScripting;
constexpr std::string_view kEverywhere = "request_policy:all_shards response_policy:all_succeeded";
constexpr ServerCommand kRows[] = {
    server_command(kGroup, "function|delete", 3, kWrite | kScripts, nullptr, "library-name",
                   "Delete a function by name.", "7.0.0", "O(1)", kEverywhere),
    server_command(kGroup, "function|dump", 2, kScripts, nullptr, "",
                   "Dump all functions into a serialized binary payload.", "7.0.0",
                   "O(N) where N is the number of functions"),
    server_command(kGroup, "function|flush", -2, kWrite | kScripts, nullptr, "[ASYNC | SYNC]",
                   "Deleting all functions.", "7.0.0",
                   "O(N) where N is the number of functions deleted", kEverywhere),
    server_command(kGroup, "function|help", 2, kLoading | kStale | kScriptingCategory, nullptr, "",
                   "Show helpful text about the different subcommands.", "7.0.0", "O(1)"),
    server_command(kGroup, "function|kill", 2, kAllowBusy | kScripts, nullptr, "",
                   "Kill the function currently in execution.", "7.0.0", "O(1)",
                   "request_policy:all_shards response_policy:one_succeeded"),
    server_command(kGroup, "function|list", -2, kScripts, nullptr,
                   "[LIBRARYNAME library-name-pattern] [WITHCODE]",
                   "List information about all the functions.", "7.0.0",
                   "O(N) where N is the number of functions", "nondeterministic_output_order"),
    server_command(kGroup, "function|load", -3, kWrite | kDenyOom | kScripts, nullptr,
                   "[REPLACE] function-code",
                   "Create a function with the given arguments (name, code, description).", "7.0.0",
                   "O(1) (considering compilation time is redundant)", kEverywhere),
    server_command(kGroup, "function|restore", -3, kWrite | kDenyOom | kScripts, nullptr,
                   "serialized-value [FLUSH | APPEND | REPLACE]",
                   "Restore all the functions on the given payload.", "7.0.0",
                   "O(N) where N is the number of functions on the payload", kEverywhere),
    server_command(
        kGroup, "function|stats", 2, kAllowBusy | kScripts, nullptr, "",
        "Return information about the function currently running (name, description, duration).",
        "7.0.0", "O(1)",
        "nondeterministic_output request_policy:all_shards response_policy:special"),
};
}  // namespace function_table

namespace script_table {
constexpr CommandGroup kGroup = CommandGroup::kScripting;
constexpr ServerCommand kRows[] = {
    server_command(kGroup, "script|exists", -3, kScripts, nullptr, "sha1 [sha1 ...]",
                   "Check existence of scripts in the script cache.", "2.6.0",
                   "O(N) with N being the number of scripts to check (so checking a single script "
                   "is an O(1) operation)",
                   "request_policy:all_shards response_policy:agg_logical_and"),
    server_command(kGroup, "script|flush", -2, kScripts, nullptr, "[ASYNC | SYNC]",
                   "Remove all the scripts from the script cache.", "2.6.0",
                   "O(N) with N being the number of scripts in cache",
                   "request_policy:all_nodes response_policy:all_succeeded"),
    server_command(kGroup, "script|help", 2, kLoading | kStale | kScriptingCategory, nullptr, "",
                   "Show helpful text about the different subcommands.", "5.0.0", "O(1)"),
    server_command(kGroup, "script|kill", 2, kNoScript | kAllowBusy | kScriptingCategory, nullptr,
                   "", "Kill the script currently in execution.", "2.6.0", "O(1)",
                   "request_policy:all_shards response_policy:one_succeeded"),
    server_command(kGroup, "script|load", 3, kScripts, nullptr, "script",
                   "Load the specified Lua script into the script cache.", "2.6.0",
                   "O(N) with N being the length in bytes of the script body.",
                   "request_policy:all_nodes response_policy:all_succeeded"),
};
}  // namespace script_table

namespace module_table {
constexpr CommandGroup kGroup = CommandGroup::kServer;
constexpr ServerCommand kRows[] = {
    server_command(kGroup, "module|help", 2, kLoading | kStale, &show_help, "",
                   "Show helpful text about the different subcommands.", "5.0.0", "O(1)"),
    server_command(kGroup, "module|list", 2, kAdmin | kNoScript, &empty_array, "",
                   "List all modules loaded by the server.", "4.0.0",
                   "O(N) where N is the number of loaded modules", "nondeterministic_output_order"),
};
constexpr std::string_view kHelp =
    "LIST\n"
    "    Return a list of loaded modules.";
}  // namespace module_table

namespace scripting_table {

constexpr ServerCommand kCommands[] = {
    container(function_table::kGroup, "function", "A container for function commands.", "7.0.0",
              function_table::kRows, {}),
    container(script_table::kGroup, "script", "A container for Lua scripts management commands.",
              "2.6.0", script_table::kRows, {}),
    container(module_table::kGroup, "module", "A container for module commands.", "4.0.0",
              module_table::kRows, module_table::kHelp),
};

}  // namespace scripting_table
}  // namespace

std::span<const ServerCommand> scripting_family() {
  return scripting_table::kCommands;
}

}  // namespace synchrodb::net
