// What a running server consists of, for those who look after it: administration, the commands
// about the server, metrics.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "engine/connection/gateway.h"
#include "engine/connection/key_notifications.h"
#include "engine/connection/masters.h"
#include "engine/connection/subscriptions.h"
#include "engine/connection/tracking.h"
#include "engine/node/node.h"
#include "engine/server/bootstrap/fence.h"
#include "engine/server/clients/resp_server.h"
#include "engine/server/commands/server_commands.h"
#include "engine/server/options/runtime_config.h"
#include "engine/server/parts/health.h"
#include "engine/server/parts/server_observer.h"
#include "net/clock/real_clock.h"
#include "net/disk/faulty_disk.h"
#include "net/loop/loop.h"
#include "net/peer/rpc_transport.h"
#include "net/rpc/rpc_server.h"
#include "net/tls/server_tls.h"

namespace synchrodb::net {

// Turns of the event loop: how long everybody else was held up.
struct TurnStatistics {
  std::uint64_t turns = 0;
  Duration busy;     // of all turns together
  Duration longest;  // of one, since the start
};

struct ServerParts {
  Loop& loop;
  RealClock& clock;
  RuntimeConfig& config;
  const ClusterIdentity& identity;
  AddressBook& book;
  RpcTransport& transport;
  Node& node;
  Masters& masters;
  Gateway& gateway;
  ServerObserver& observer;
  RandomStream& random;
  Subscriptions& subscriptions;
  KeyNotifications& notifications;
  Tracking& tracking;
  Instant started;
  FaultyDisk* faulty = nullptr;  // null: fault injection is not enabled
  ServerCommands* commands = nullptr;
  RespServer* resp = nullptr;
  std::function<void()> addresses_changed = {};
  // Ends the server in good order; `hand_over`: after giving leadership away.
  std::function<void(bool hand_over)> shut_down = {};
  RpcServer* rpc = nullptr;  // null until the doors are open
  const ServerTls* tls = nullptr;
  TurnStatistics turns = {};
  const Fence* fence = nullptr;  // null: none stands around the node
  const PeerDialer* dialer = nullptr;
  Health* health = nullptr;

  const ServerOptions& options() const { return config.options(); }
  // Of the meta group, which has the cluster's members. Null while the node recovers.
  Replica* meta_replica() const { return node.replica(kMetaGroup); }
  bool sharded() const { return node.routes().sharded; }
  // Of all groups, since the node's start.
  KeyStatistics key_statistics() const {
    KeyStatistics all;
    for (const Replica* hosted : node.replicas()) {
      const KeyStatistics& own = hosted->state_machine().key_statistics();
      all.hits += own.hits;
      all.misses += own.misses;
      all.expired += own.expired;
    }
    return all;
  }
  // Why this node must not take part in its cluster; empty: it may.
  std::string kept_out() const { return fence != nullptr ? fence->why() : std::string(); }
  // Whom this node takes for the leader; 0: nobody, or it recovers, or it is kept out.
  NodeId leader(GroupId group) const {
    if (fence != nullptr && fence->closed()) return NodeId{};
    const Replica* known = node.replica(group);
    return known != nullptr ? known->protocol().status().leader : NodeId{};
  }
  NodeId meta_leader() const { return leader(kMetaGroup); }
};

}  // namespace synchrodb::net
