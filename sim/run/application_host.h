// What a script has that hosts the machines of Plan::machines (Script::is_application()): their TCP
// connections, news of the faults, a say in when faults begin and end, and an operator's control of
// the nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/run/cluster_system.h"

namespace synchrodb::sim {

// Event loop only. A `client` is a position in Plan::machines, and a `node` an index. An unknown
// one throws ScriptError, as does an unknown connection.
class ApplicationHost {
 public:
  struct SocketChange {
    std::uint64_t connection = 0;
    Socket::State state{};
    std::string bytes;  // that have arrived since the last change
  };
  struct Accepted {
    std::uint64_t connection = 0;
    std::uint32_t client = 0;
    std::uint16_t port = 0;
  };

  // The references outlive this. `wake` has the script asked again at this moment, but not within
  // the call.
  ApplicationHost(World& world, ClusterSystem& system, std::function<void()> wake);

  // ---- Connections. Dialling returns the connection's number at once.
  std::uint64_t dial(std::uint32_t client, NodeId server, std::uint16_t port);
  NodeId endpoint_of(std::uint32_t client) const;
  // `backlog`: as for Sockets::listen().
  void listen(std::uint32_t client, std::uint16_t port, std::uint64_t backlog);
  void unlisten(std::uint32_t client, std::uint16_t port);
  Socket& socket_of(std::uint64_t connection);
  void close(std::uint64_t connection);
  // What is sent to the client is kept for take_datagrams(), until it loses its power.
  void accept_datagrams(std::uint32_t client);
  // Without power its connections are silent, and nothing reaches it.
  void set_power(std::uint32_t client, bool is_on);

  // ---- What has happened since the last call.
  std::vector<Accepted> take_accepted();
  std::vector<SocketChange> take_socket_changes();
  // Each with the client that it was sent to.
  std::vector<std::pair<std::uint32_t, Datagram>> take_datagrams();
  std::vector<Nemesis::Change> take_fault_changes();
  // A fault that holds threads wakes nobody, since each step of the caller changes the run, and a
  // list of holds must give the same run as the fault that has drawn them. It is told here at once.
  std::function<void(const Nemesis::Change&)> on_holds;

  // ---- Faults.
  // The times of the plan's faults, and its faulty_time, count from this call. Once.
  void begin_faults();
  // Ends the faulty phase early, and starts the nodes that are down.
  void end_faults() { world_.end_faults(); }
  // Begins a valid fault that the plan does not have.
  void strike(FaultAction action);
  // A fault that the script has carried out has hit something.
  void count_hit(FaultKind kind) { context().counters.apply_and_strike(kind); }
  bool is_cut(NodeId from, NodeId to) const;

  // ---- The nodes.
  // Those that a load balancer would choose from: they run, and know a leader.
  std::vector<NodeId> ready_nodes() const;
  // Of programs: the node that faults take for the leader.
  void set_leader(std::optional<std::uint32_t> node);
  enum class Operation : std::uint8_t {
    kKillIfStopping,  // after SIGTERM
    kKill,            // after these two nothing but kStart starts the node
    kTerminate,
    kStart,
    kWipe,
  };
  // Takes effect at this moment, but not within the call.
  void operate(std::uint32_t node, Operation operation);

  const MachineContext& context() const { return system_.context(); }
  const Plan& plan() const { return system_.plan(); }
  void wake() const { wake_(); }
  // Keeps something of the script's that must end before the world does.
  void keep(std::shared_ptr<void> part) { kept_.push_back(std::move(part)); }
  void tear_down();

 private:
  std::uint64_t add(std::shared_ptr<Socket> socket);

  World& world_;
  ClusterSystem& system_;
  std::vector<NodeId> endpoints_;
  std::function<void()> wake_;
  std::map<std::uint64_t, std::shared_ptr<Socket>> open_;
  std::set<std::uint64_t> changed_;
  std::vector<Accepted> accepted_;
  std::vector<std::pair<std::uint32_t, Datagram>> datagrams_;
  std::vector<Nemesis::Change> faults_;
  std::vector<std::shared_ptr<void>> kept_;
  std::uint64_t last_connection_ = 0;
};

}  // namespace synchrodb::sim
