// ACL SETUSER and ACL DELUSER. Both park until the change is committed.
#pragma once

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

Reply acl_setuser(ServerCall& call);
Reply acl_deluser(ServerCall& call);

}  // namespace synchrodb
