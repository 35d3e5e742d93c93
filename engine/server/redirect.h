// Commands that a node does not pass on: a follower answers -MOVED where it is told to
// (follower-mode moved), and a node that is kept out of its cluster says why (-CLUSTERDOWN).
#pragma once

#include "engine/server/clients/resp_server.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {

// `parts` outlives the result.
RespServer::Redirect make_redirect(const ServerParts& parts);

}  // namespace synchrodb
