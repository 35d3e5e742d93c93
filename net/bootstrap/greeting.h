// A hello to whoever listens at an address, before, or without, a connection that stays.
#pragma once

#include <string>
#include <vector>

#include "engine/server/peers/cluster_identity.h"
#include "net/loop/loop.h"
#include "net/peer/peer_dialer.h"

namespace synchrodb::net {

// What a node has answered.
struct Greeting {
  NodeId node;
  std::string cluster;  // 16 bytes; empty: it does not know yet
  std::string folder;
  std::vector<NodeAddress> addresses;  // every node that it knows of, itself included
};

struct GreetingPatience {
  Duration connect = seconds(5);  // until the other end has accepted, which the kernel does for it
  Duration answer = seconds(5);
};

// Says hello as `self`, who knows `book`, and takes the other for `expected` (0: for anybody but
// ourselves). Parks. kUnavailable: nobody listens there, or not for nodes. kTimeout: somebody does,
// and has not answered in time. kInvalid: one of the two refuses the other; the message
// is what check_hello() said there or here.
Result<Greeting> greet(Loop& loop, const PeerDialer& dialer, const std::string& address,
                       const ClusterIdentity& self, const AddressBook& book, NodeId expected,
                       const GreetingPatience& patience);

}  // namespace synchrodb::net
