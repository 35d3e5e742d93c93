// The commands of scripts: rows of the one table (command_table.h).
#pragma once

#include "engine/commands/handlers.h"
#include "engine/commands/table/command_table.h"

namespace synchrodb {

inline constexpr CommandSpec kScriptCommands[] = {
    {"eval", -3, kWrite, 0, 0, 0, nullptr, &commands::eval, CommandGroup::kScripting,
     "script numkeys [key [key ...]] [arg [arg ...]]", "Executes a server-side Lua script.",
     "2.6.0", "Depends on the script that is executed.", 1, 2},
    {"eval_ro", -3, kRead, 0, 0, 0, &commands::eval_ro, nullptr, CommandGroup::kScripting,
     "script numkeys [key [key ...]] [arg [arg ...]]",
     "Executes a read-only server-side Lua script.", "7.0.0",
     "Depends on the script that is executed.", 1, 2},
    {"evalsha", -3, kWrite, 0, 0, 0, nullptr, &commands::evalsha, CommandGroup::kScripting,
     "sha1 numkeys [key [key ...]] [arg [arg ...]]",
     "Executes a server-side Lua script by SHA1 digest.", "2.6.0",
     "Depends on the script that is executed.", 1, 2},
    {"evalsha_ro", -3, kRead, 0, 0, 0, &commands::evalsha_ro, nullptr, CommandGroup::kScripting,
     "sha1 numkeys [key [key ...]] [arg [arg ...]]",
     "Executes a read-only server-side Lua script by SHA1 digest.", "7.0.0",
     "Depends on the script that is executed.", 1, 2},
    {"fcall", -3, kWrite, 0, 0, 0, nullptr, &commands::fcall, CommandGroup::kScripting,
     "function numkeys [key [key ...]] [arg [arg ...]]", "Invokes a function.", "7.0.0",
     "Depends on the function that is executed.", 1, 2},
    {"fcall_ro", -3, kRead, 0, 0, 0, &commands::fcall_ro, nullptr, CommandGroup::kScripting,
     "function numkeys [key [key ...]] [arg [arg ...]]", "Invokes a read-only function.", "7.0.0",
     "Depends on the function that is executed.", 1, 2},
    {"function", -2, kWrite, 0, 0, 0, &commands::function_query, &commands::function,
     CommandGroup::kScripting,
     "<DELETE library | DUMP | FLUSH [ASYNC | SYNC] | HELP | KILL | LIST [LIBRARYNAME pattern] "
     "[WITHCODE] | LOAD [REPLACE] code | RESTORE dump [FLUSH | APPEND | REPLACE] | STATS>",
     "Loads, lists and deletes libraries of functions.", "7.0.0",
     "O(N) in the length of the libraries", 1},
    {"script", -2, kWrite, 0, 0, 0, nullptr, &commands::script, CommandGroup::kScripting,
     "<EXISTS sha1 [sha1 ...] | FLUSH [ASYNC | SYNC] | HELP | KILL | LOAD script>",
     "Loads, looks for and forgets the scripts of EVALSHA.", "2.6.0",
     "O(N) in the length of a script, or in the number of scripts", 1},
};

}  // namespace synchrodb
