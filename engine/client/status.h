// Asks one node, leader or not, where it stands in a group.
#pragma once

#include "engine/env/fibers.h"
#include "engine/env/transport.h"

namespace synchrodb {

// One attempt. A kOk reply has the leader that the node knows, its term and its applied index.
// Parks.
Result<ClientReply> ask_status(Fibers& fibers, Transport& transport, NodeId node, GroupId group,
                               Instant deadline);

}  // namespace synchrodb
