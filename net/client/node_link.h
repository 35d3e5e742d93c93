// A connection to whichever of several nodes can be reached. Private to the client.
#pragma once

#include <capnp/rpc-twoparty.h>

#include <memory>
#include <string>
#include <vector>

#include "engine/typed_client/node_choice.h"
#include "engine/wire/node.capnp.h"
#include "net/client/dialer.h"

namespace synchrodb::net {

class NodeLink {
 public:
  // One connection, and the database behind it. Lives while somebody holds it.
  struct Connection : kj::Refcounted {
    Connection(kj::Own<kj::AsyncIoStream> open, kj::Timer& timer);

    wire::Node::Client node();

    kj::Own<kj::AsyncIoStream> stream;
    capnp::TwoPartyVatNetwork network;
    capnp::RpcSystem<capnp::rpc::twoparty::VatId> rpc;
    wire::Database::Client database = nullptr;
    typed::ConnectionId id;
  };

  // The dialer outlives the link, and that the promises that it gave.
  NodeLink(Dialer& dialer, std::vector<Destination> nodes, std::string user, std::string password,
           kj::Duration patience);

  // A connection: the one there is, or one to the next node. Rejected if that node cannot be had;
  // the next call tries the next one.
  kj::Promise<kj::Own<Connection>> get();
  // The connection there is; null if get() would have to make one.
  kj::Own<Connection> current();
  // Decides which node that is.
  typed::NodeChoice& choice() { return choice_; }

 private:
  kj::Promise<kj::Own<Connection>> log_in(const Destination& node);
  kj::Promise<void> connect();
  void connect_beside(std::size_t node);

  Dialer& dialer_;
  std::vector<Destination> nodes_;
  std::string user_;
  std::string password_;
  kj::Duration patience_;
  typed::NodeChoice choice_;
  kj::Own<Connection> current_;  // null: none
  kj::ForkedPromise<void> connected_ = nullptr;
  kj::Promise<void> moving_ = nullptr;
};

}  // namespace synchrodb::net
