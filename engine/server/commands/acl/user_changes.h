// The commands that change who may log in, or the settings of the cluster. They park, and are
// judged by the leader's users.
#pragma once

#include "engine/server/commands/call/command_list.h"
#include "engine/server/options/shared_settings.h"

namespace synchrodb {

Reply acl_setuser(ServerCall& call);
Reply acl_deluser(ServerCall& call);
// Makes the change for the whole cluster, and returns OK or why it has not.
Reply change_settings(ServerCall& call, const SettingsChange& change);

}  // namespace synchrodb
