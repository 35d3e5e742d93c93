// Commands of Redis that cannot mean anything here: refused with a text that says what to do.
#include "engine/server/commands/admin/families.h"
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"

namespace synchrodb {
namespace {

Reply refuse_replicaof(ServerCall& call) {
  return errors::failed(in_upper_case(call[0]) +
                        " is not supported: members replicate by consensus; use synchrodb-cli "
                        "cluster add, remove or transfer-leader");
}

Reply failover(ServerCall&) {
  return errors::failed("FAILOVER is not supported: use synchrodb-cli cluster transfer-leader");
}

namespace refused_table {

constexpr CommandGroup kGroup = CommandGroup::kServer;

constexpr ServerCommand kCommands[] = {
    server_command(kGroup, "replicaof", 3, kAdmin | kNoScript | kStale | kNoAsyncLoading,
                   &refuse_replicaof, "<host port | NO ONE>",
                   "Make the server a replica of another instance, or promote it as master.",
                   "5.0.0", "O(1)"),
    server_command(kGroup, "slaveof", 3, kAdmin | kNoScript | kStale | kNoAsyncLoading,
                   &refuse_replicaof, "<host port | NO ONE>",
                   "Make the server a replica of another instance, or promote it as master.",
                   "1.0.0", "O(1)"),
    server_command(kGroup, "failover", -1, kAdmin | kNoScript | kStale, &failover,
                   "[TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]",
                   "Start a coordinated failover between this server and one of its replicas.",
                   "6.2.0", "O(1)"),
};

}  // namespace refused_table
}  // namespace

std::span<const ServerCommand> refused_family() {
  return refused_table::kCommands;
}

}  // namespace synchrodb
