// The bootstrap capability of a node's RPC port: peers, operators and clients begin here.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "engine/acl/known_users.h"
#include "engine/server/options/server_options.h"
#include "engine/wire/node.capnp.h"
#include "net/peer/rpc_transport.h"
#include "net/rpc/caller.h"

namespace synchrodb::net {

// What the service needs of a server. The references outlive it, and show the present state.
struct NodeGate {
  const ClusterIdentity& identity;
  const ServerOptions& options;
  const acl::KnownUsers& users;
  // Gives nothing for a wrong name or password.
  std::function<kj::Promise<std::optional<acl::Login>>(const std::string& user,
                                                       const std::string& password)>
      log_in;
  std::function<wire::Database::Client(const acl::Login&)> database;
  // The service asks its argument before each call whether the operator may still make it.
  std::function<wire::Administration::Client(std::function<bool()>)> administration;
};

// Each connection has one, which ends with it. docs/security.md says who is let in.
class NodeService final : public wire::Node::Server {
 public:
  // `gate` and `transport` outlive the service, and the capabilities that it hands out.
  NodeService(const NodeGate& gate, RpcTransport& transport, Visitor visitor);
  ~NodeService() noexcept;

 protected:
  kj::Promise<void> peer(PeerContext context) override;
  kj::Promise<void> administration(AdministrationContext context) override;
  kj::Promise<void> database(DatabaseContext context) override;

 private:
  // Nobody but visitors on this machine or with a certificate may do without a password now.
  bool keeps_out() const;
  Result<> check_peer_without_secret() const;
  void admit_operator(AdministrationContext context, std::function<bool()> still_allowed);

  const NodeGate& gate_;
  RpcTransport& transport_;
  Visitor visitor_;
  NodeId peer_;                  // who called peer() last, and ...
  std::uint64_t answering_ = 0;  // ... what the transport made of it
};

}  // namespace synchrodb::net
