// Commands that a node does not pass on: a follower answers -MOVED where it is told to
// (follower-mode moved), and a node that is kept out of its cluster says why (-CLUSTERDOWN).
#pragma once

#include "net/node/server_parts.h"
#include "net/resp/resp_server.h"

namespace synchrodb::net {

// `parts` outlives the result.
RespServer::Redirect make_redirect(const ServerParts& parts);

}  // namespace synchrodb::net
