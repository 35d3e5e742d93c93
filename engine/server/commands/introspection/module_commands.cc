// MODULE: there are none.
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/introspection/families.h"

namespace synchrodb {
namespace {

Reply empty_array(ServerCall&) {
  return Reply::array({});
}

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

constexpr ServerCommand kCommands[] = {
    container(kGroup, "module", "A container for module commands.", "4.0.0", kRows, kHelp),
};

}  // namespace module_table
}  // namespace

std::span<const ServerCommand> module_family() {
  return module_table::kCommands;
}

}  // namespace synchrodb
