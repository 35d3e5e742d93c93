// Requests about a group itself, and not its keys.
#pragma once

#include <memory>

#include "consensus/protocol.h"
#include "engine/env/transport.h"
#include "engine/replica/clients/waiting_clients.h"

namespace synchrodb {

// Answered when the new configuration is applied, or at once with a refusal.
void change_members(const Now& now, Protocol& protocol, WaitingClients& clients,
                    const ConfigurationChange& change, std::unique_ptr<Responder> responder);

// To `target`, or to the best successor if that is 0. Ok says that the transfer has begun.
ClientReply transfer_leadership(const Now& now, Protocol& protocol, const WaitingClients& clients,
                                NodeId target);

// See ask_status() in engine/router/status.h.
ClientReply group_status(const Protocol& protocol, const WaitingClients& clients,
                         bool own_term_applied);

}  // namespace synchrodb
