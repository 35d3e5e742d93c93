// Runs CLIENT LIST, KILL and UNBLOCK at the other members, and for them, and tells them of
// settings.
#pragma once

#include <string>
#include <vector>

#include "engine/env/transport.h"

namespace synchrodb {

struct ServerParts;

// The replies of the members that answer within a second, by node. Parks.
std::vector<Reply> ask_other_members(const ServerParts& parts,
                                     const std::vector<std::string>& argv);

// For a request of NodeRequest::kClients, whose body is an encoded command. Never parks.
ClientReply answer_other_member(const ServerParts& parts, const ClientRequest& request);

// Parks until the members that answer in time have this node's copy of the users and settings.
// They would get it from the log too, but perhaps only after a client has been told OK.
void send_users_to_members(const ServerParts& parts);

}  // namespace synchrodb
