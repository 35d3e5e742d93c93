// The bootstrap capability of a node's RPC port: peers, operators and clients begin here.
#pragma once

#include <functional>
#include <string>

#include "engine/acl/known_users.h"
#include "engine/server/options/server_options.h"
#include "engine/wire/node.capnp.h"
#include "net/peer/rpc_transport.h"
#include "net/rpc/caller.h"

namespace synchrodb::net {

// How client programs are let in.
struct ClientGate {
  // Whether they need no password.
  std::function<bool()> is_open;
  // Null for a wrong name or password.
  std::function<kj::Promise<kj::Maybe<wire::Database::Client>>(const std::string& user,
                                                               const std::string& password)>
      log_in;
};

class NodeService final : public wire::Node::Server {
 public:
  // One a connection, with which it ends. All outlive the service.
  // `security`: as it is now. `administration`: for an operator who knows the cluster-secret.
  // `clients`: for a client who knows a user's password. Where there is no such password, protected
  // mode keeps either to visitors on this machine or with a certificate; peers are no concern of
  // it.
  NodeService(const ClusterIdentity& identity, RpcTransport& transport,
              std::function<const SecuritySettings&()> security,
              std::function<wire::Administration::Client()> administration, ClientGate clients,
              Visitor visitor);
  ~NodeService() noexcept;

 protected:
  kj::Promise<void> peer(PeerContext context) override;
  kj::Promise<void> administration(AdministrationContext context) override;
  kj::Promise<void> database(DatabaseContext context) override;

 private:
  // Nobody but visitors on this machine or with a certificate may do without a password now.
  bool keeps_out() const;

  const ClusterIdentity& identity_;
  RpcTransport& transport_;
  std::function<const SecuritySettings&()> security_;
  std::function<wire::Administration::Client()> administration_;
  ClientGate clients_;
  Visitor visitor_;
  NodeId peer_;                  // who called peer() last, and ...
  std::uint64_t answering_ = 0;  // ... what the transport made of it
};

}  // namespace synchrodb::net
