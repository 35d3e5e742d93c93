// The simulated machines' ports, connections and datagrams, and the faults that strike connections.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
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

struct Datagram {
  NodeId from;
  std::uint16_t from_port = 0;
  std::uint16_t to_port = 0;
  std::string bytes = {};
  bool is_refusal = false;  // as ICMP says that nothing is bound to `from_port`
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

  // Until kill(). While `backlog` connections wait for note_accepted(), further dials are ignored.
  void listen(NodeId node, std::uint16_t port, Accept accept, std::uint64_t backlog = UINT64_MAX);
  void note_accepted(NodeId node, std::uint16_t port);
  void unlisten(NodeId node, std::uint16_t port) { listeners_.erase({node, port}); }
  bool has_endpoint(NodeId id) const { return network_.has_endpoint(id); }
  // Both are endpoints of the network. `is_client`: not a node, so ConnectionFaults apply.
  std::shared_ptr<Socket> connect(NodeId from, NodeId to, std::uint16_t port,
                                  bool is_client = true);
  // The endpoint's process has died with its ports and sockets. Without power its machine resets
  // nothing, so the other ends find out seconds later. Programs find out only when they send
  // something, or a keepalive probe, after power_on(). If a machine of programs has its power, its
  // sockets are left for their owner to close.
  void kill(NodeId endpoint, bool power_lost);
  void power_on(NodeId endpoint) { unpowered_.erase(endpoint); }
  // What SocketOptions::carries_all_traffic says holds for this endpoint and its connections.
  void add_program(NodeId endpoint) { programs_.insert(endpoint); }

  // When the last retransmission is due that would now pass, after a program's connection has
  // backed off. Without one, it is the present time.
  TrueTime last_retransmission() const;

  // Until kill(). `receive` is called on the event loop.
  void take_datagrams(NodeId endpoint, std::function<void(Datagram)> receive) {
    receivers_[endpoint] = std::move(receive);
  }
  // It may be lost, overtaken or duplicated.
  void send_datagram(NodeId to, const Datagram& datagram);

  void set_faults(NodeId endpoint, const ConnectionFaults& faults) { faults_[endpoint] = faults; }
  // Resets the node's connections with clients, or with `peers` those with other nodes too. Returns
  // how many.
  std::size_t reset_connections(NodeId node, bool peers);
  // The same for those that the endpoint has accepted.
  std::size_t reset_accepted(NodeId endpoint);

 private:
  friend class Socket;

  struct Listener {
    Accept accept;
    std::uint64_t backlog = 0;
    std::uint64_t waiting = 0;
  };

  bool has_full_backlog(NodeId node, std::uint16_t port) const;
  void deliver(NodeId to, const Datagram& datagram);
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
  std::map<std::pair<NodeId, std::uint16_t>, Listener> listeners_;
  std::map<NodeId, std::function<void(Datagram)>> receivers_;
  std::map<std::pair<NodeId, NodeId>, Stream> datagram_noise_;
  std::map<NodeId, std::map<std::uint64_t, Socket*>> open_;  // by endpoint and serial
  std::map<NodeId, std::uint64_t> dialled_;
  std::map<NodeId, ConnectionFaults> faults_;
  std::set<NodeId> unpowered_;
  std::map<NodeId, std::uint64_t> power_losses_;
  std::set<NodeId> programs_;
  std::uint64_t last_serial_ = 0;
};

}  // namespace synchrodb::sim
