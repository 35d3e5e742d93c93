// A node gives its peers all data. So a cluster can have a password only if a stranger cannot pass
// for a peer, which takes cluster-secret or tls-peers.
#pragma once

#include <vector>

#include "engine/acl/known_users.h"
#include "engine/server/options/server_options.h"
#include "engine/server/peers/address_book.h"
#include "engine/server/peers/cluster_identity.h"

namespace synchrodb {

struct ServerParts;

// Returns the members as far as this node has their log. There are none while it recovers.
std::vector<NodeId> members_known_to(const ServerParts& parts);

// Refuses the start of a node that would turn its own peers away. `book` is that of its folder.
Result<> check_peers_can_connect(const ServerOptions& options, const AddressBook& book,
                                 const acl::KnownUsers& users);

// Whether the node is alone, or its peers have to prove who they are.
bool may_require_password(const ServerParts& parts);

// Once all members have shown the secret, nobody is let in without it any more.
void end_secret_rollout_if_complete(const ServerParts& parts, ClusterIdentity& identity);

}  // namespace synchrodb
