// CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO: the handlers of their rows in
// client_commands.cc. What a client keeps is engine/connection/tracking.h's business.
#pragma once

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

Reply client_tracking(ServerCall& call);
Reply client_caching(ServerCall& call);
Reply client_getredir(ServerCall& call);
Reply client_trackinginfo(ServerCall& call);

}  // namespace synchrodb
