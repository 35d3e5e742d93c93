// The simulated machines' ports and connections, and the faults that strike connections.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "sim/machine/network/socket.h"

namespace synchrodb::sim {

struct SocketOptions {
  std::uint64_t split_ppm = 0;                        // so many writes arrive in pieces
  std::size_t buffer_bytes = std::size_t{256} << 10;  // each way
  // Connections carry all that the nodes say, as with unmodified programs. Then segments count
  // the faults of links, and a machine without power is silent, as with real TCP.
  bool carries_all_traffic = false;
};

// Of the connections that a node has accepted from clients, and of all those of a program.
struct ConnectionFaults {
  std::uint64_t reset_ppm = 0;  // so many replies are lost to a reset
  std::uint64_t stall_ppm = 0;  // so many segments hang ...
  Duration stall;               // ... for up to this long
};

class Sockets {
 public:
  // Called on the event loop.
  using Accept = std::function<void(std::shared_ptr<Socket>)>;

  // All outlive this, and this outlives its sockets.
  Sockets(Kernel& kernel, Network& network, const Streams& streams, FaultCounters& counters,
          SocketOptions options = {})
      : kernel_(kernel),
        network_(network),
        streams_(streams),
        counters_(counters),
        options_(options) {}

  // Until kill().
  void listen(NodeId node, std::uint16_t port, Accept accept) {
    listeners_[{node, port}] = std::move(accept);
  }
  void unlisten(NodeId node, std::uint16_t port) { listeners_.erase({node, port}); }
  bool has_endpoint(NodeId id) const { return network_.has_endpoint(id); }
  // Both are endpoints of the network. `is_client`: not a node, so ConnectionFaults apply.
  std::shared_ptr<Socket> connect(NodeId from, NodeId to, std::uint16_t port,
                                  bool is_client = true);
  // The endpoint's process has died with its ports and sockets. Without power its machine resets
  // nothing, so the other ends find out seconds later. Programs find out only when they send
  // something, or a keepalive probe, after power_on().
  void kill(NodeId endpoint, bool power_lost);
  void power_on(NodeId endpoint) { unpowered_.erase(endpoint); }
  // What SocketOptions::carries_all_traffic says holds for this endpoint and its connections.
  void add_program(NodeId endpoint) { programs_.insert(endpoint); }

  void set_faults(NodeId endpoint, const ConnectionFaults& faults) { faults_[endpoint] = faults; }
  // Resets the node's connections with clients, or with `peers` those with other nodes too. Returns
  // how many.
  std::size_t reset_connections(NodeId node, bool peers);
  // The same for those that the endpoint has accepted.
  std::size_t reset_accepted(NodeId endpoint);

 private:
  friend class Socket;

  bool runs_program(NodeId endpoint) const {
    return options_.carries_all_traffic || programs_.contains(endpoint);
  }
  template <class Predicate>
  std::size_t reset_those(NodeId endpoint, Predicate is_struck);

  Kernel& kernel_;
  Network& network_;
  const Streams& streams_;
  FaultCounters& counters_;
  SocketOptions options_;
  std::map<std::pair<NodeId, std::uint16_t>, Accept> listeners_;
  std::map<NodeId, std::map<std::uint64_t, Socket*>> open_;  // by endpoint and serial
  std::map<NodeId, std::uint64_t> dialled_;
  std::map<NodeId, ConnectionFaults> faults_;
  std::set<NodeId> unpowered_;
  std::set<NodeId> programs_;
  std::uint64_t last_serial_ = 0;
};

}  // namespace synchrodb::sim
