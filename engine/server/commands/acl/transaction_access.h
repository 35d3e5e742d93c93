// The permissions of a transaction's data commands, checked at EXEC.
//
// As in Redis, an AUTH in a transaction holds for the commands behind it. Those go into one log
// entry before the AUTH itself runs, so who they run as is worked out here.
#pragma once

#include <optional>

#include "engine/server/commands/call/command_state.h"

namespace synchrodb {

// Nothing: EXEC may go on. A command that is denied behind an AUTH is dropped from the client's
// transaction, and will get an error as its reply. May park if the transaction has an AUTH.
std::optional<Reply> authorize_transaction(CommandState& commands, ServerContext& context,
                                           ClientState& client);

}  // namespace synchrodb
