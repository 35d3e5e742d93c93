// Commands that need no keys: PING ECHO, and UNWATCH as part of a transaction. Also the rows of
// MULTI, EXEC, DISCARD and WATCH, which the connection's session executes.
#include "engine/commands/keys/rows.h"
#include "engine/requests/errors.h"

namespace synchrodb::commands {
namespace {

Reply ping(const ReadContext&, Args args) {
  if (args.size() > 2) return errors::wrong_arity("ping");
  return args.size() == 1 ? Reply::status("PONG") : Reply::bulk(std::string(args[1]));
}

Reply echo(const ReadContext&, Args args) {
  return Reply::bulk(std::string(args[1]));
}

// The watched keys were let go when EXEC was submitted.
Reply unwatch(const ReadContext&, Args) {
  return Reply::ok();
}

constexpr CommandSpec kConnectionRows[] = {
    command_row(CommandGroup::kTransactions, "discard", 1,
                kSession | kFast | kNoScript | kLoading | kStale | kAllowBusy, {}, {}, 0, "",
                "Discards a transaction.", "2.0.0", "O(N) in the number of queued commands"),
    command_row(CommandGroup::kConnection, "echo", 2,
                kStateless | kFast | kLoading | kStale | kConnectionCategory, {}, &echo, 0,
                "message", "Returns the given string.", "1.0.0", "O(1)"),
    command_row(CommandGroup::kTransactions, "exec", 1,
                kSession | kNoScript | kLoading | kStale | kSkipSlowLog, {}, {}, 0, "",
                "Executes all commands in a transaction.", "1.2.0",
                "Depends on the commands in the transaction"),
    command_row(CommandGroup::kTransactions, "multi", 1,
                kSession | kFast | kNoScript | kLoading | kStale | kAllowBusy, {}, {}, 0, "",
                "Starts a transaction.", "1.2.0", "O(1)"),
    command_row(CommandGroup::kConnection, "ping", -1, kStateless | kFast | kConnectionCategory, {},
                &ping, 0, "[message]", "Returns the server's liveliness response.", "1.0.0", "O(1)",
                "request_policy:all_shards response_policy:all_succeeded"),
    command_row(CommandGroup::kTransactions, "unwatch", 1,
                kSession | kFast | kNoScript | kLoading | kStale | kAllowBusy, {}, &unwatch, 0, "",
                "Forgets about watched keys of a transaction.", "2.2.0",
                "O(N) in the number of watched keys"),
    command_row(CommandGroup::kTransactions, "watch", -2,
                kSession | kFast | kNoScript | kLoading | kStale | kAllowBusy, {keys_from(1, "RO")},
                {}, 0, "key [key ...]",
                "Monitors changes to keys to determine the execution of a transaction.", "2.2.0",
                "O(N) in the number of keys"),
};

}  // namespace

CommandRows connection_rows() {
  return kConnectionRows;
}

}  // namespace synchrodb::commands
