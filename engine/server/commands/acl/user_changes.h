// The commands that change who may log in. They park, and are judged by the leader's users.
#pragma once

#include <optional>

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

Reply acl_setuser(ServerCall& call);
Reply acl_deluser(ServerCall& call);
// For a CONFIG SET of the default user's password at this node. Nothing: it may be set.
std::optional<Reply> refuse_new_requirepass(ServerCall& call);

}  // namespace synchrodb
