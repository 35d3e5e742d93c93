// Asks one node, leader or not, where it stands in a group.
#pragma once

#include <memory>

#include "engine/env/fibers.h"
#include "engine/env/transport.h"

namespace synchrodb {

// One attempt. A kOk reply has the leader that the node knows, its term and its applied index. A
// leader adds an array: how much of the committed log each other member has, as an index. (Not a
// leader of the first two releases.) With `behind`, the node passes the question on to that one.
// Parks.
Result<ClientReply> ask_status(Fibers& fibers, Transport& transport, NodeId node, GroupId group,
                               Instant deadline, NodeId behind = {});

// The other side of that. The reply is kUnknown if the request's target does not answer in time.
void relay_status(Transport& transport, ClientRequest request, Instant deadline,
                  std::shared_ptr<Responder> responder);

inline constexpr Duration kStatusTimeout = milliseconds(500);

}  // namespace synchrodb
