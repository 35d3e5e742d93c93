#include "engine/server/parts/peer_access.h"

#include <algorithm>
#include <string>

#include "engine/server/options/host_port.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {
namespace {

std::vector<HostPort> addresses_of_peers(const ServerOptions& options, const AddressBook& book) {
  std::vector<HostPort> peers = options.cluster.join;
  for (const FoundingMember& founder : founding_members(options)) {
    if (founder.id != node_id(options)) peers.push_back(founder.rpc);
  }
  for (const NodeAddress& known : book.all()) {
    if (known.node != node_id(options)) peers.push_back(parse_host_port(known.rpc).value());
  }
  return peers;
}

Error needs_cluster_secret(const std::string& why, const std::string& alternative) {
  return {ErrorCode::kInvalid,
          "cluster-secret: " + why +
              ", so its nodes must prove who they are. Give all of them the same cluster-secret, "
              "or use tls-peers" +
              alternative +
              ". If the cluster already runs without a secret, restart its nodes one by one with "
              "cluster-secret and `cluster-secret-rollout yes`"};
}

}  // namespace

std::vector<NodeId> members_known_to(const ServerParts& parts) {
  return parts.meta_replica() != nullptr ? members_of(parts.node).members() : std::vector<NodeId>();
}

Result<> check_peers_can_connect(const ServerOptions& options, const AddressBook& book,
                                 const acl::KnownUsers& users) {
  if (!options.security.cluster_secret.empty() || options.tls.tls_peers) return {};
  const std::vector<HostPort> peers = addresses_of_peers(options, book);
  if (!peers.empty() && users.guard_data(options.security.requirepass))
    return needs_cluster_secret("the clients of this cluster need a password", "");
  const auto is_local = [](const HostPort& peer) { return is_loopback(peer.host); };
  if (options.security.protected_mode && !std::ranges::all_of(peers, is_local) &&
      !std::ranges::all_of(rpc_bind(options), &is_loopback)) {
    return needs_cluster_secret(
        "this cluster spans several machines",
        ", or set `protected-mode no` if nobody else can reach the RPC port");
  }
  return {};
}

bool may_require_password(const ServerParts& parts) {
  if (parts.options().tls.tls_peers) return true;
  if (!parts.identity.secret.empty() && !parts.identity.rolls_out_secret) return true;
  // A node that is connected may be about to be added.
  const auto is_connected = [&](const NodeAddress& other) {
    return parts.transport.connected(other.node);
  };
  return members_known_to(parts).size() == 1 &&
         std::ranges::none_of(parts.book.all(), is_connected);
}

void end_secret_rollout_if_complete(const ServerParts& parts, ClusterIdentity& identity) {
  if (!identity.rolls_out_secret || !parts.meta_leader()) return;
  const std::vector<NodeId> members = members_known_to(parts);
  const auto has_secret = [&](NodeId node) {
    return node == identity.node || parts.transport.has_shown_secret(node);
  };
  if (members.empty() || !std::ranges::all_of(members, has_secret)) return;
  identity.rolls_out_secret = false;
  parts.host.log(LogLevel::kInfo, "peer",
                 "all members have the cluster-secret: nobody is let in without it any more");
}

}  // namespace synchrodb
