#include "sim/run/application_host.h"

#include <utility>

#include "base/format.h"
#include "sim/core/plan/options.h"
#include "sim/run/script.h"

namespace synchrodb::sim {
namespace {

void carry_out(ApplicationHost::Operation operation, Machine& machine) {
  using Operation = ApplicationHost::Operation;
  switch (operation) {
    case Operation::kKillIfStopping:
      if (machine.shutting_down()) machine.crash(false);
      return;
    case Operation::kKill:
      machine.retire();
      return machine.crash(false);
    case Operation::kTerminate:
      machine.retire();
      return machine.shut_down([] {});
    case Operation::kStart:
      machine.retire(false);
      return machine.start();
    case Operation::kWipe:
      return machine.wipe(machine.id());
  }
}

}  // namespace

ApplicationHost::ApplicationHost(World& world, ClusterSystem& system, std::function<void()> wake)
    : world_(world),
      system_(system),
      endpoints_(system.client_endpoints()),
      wake_(std::move(wake)) {
  system.on_news = wake_;
  system.nemesis().on_fault = [this](Nemesis::Change change) {
    const bool holds = spec_of(find_fault(change.action.fault).value()).family == "threads";
    faults_.push_back(std::move(change));
    if (!holds) return wake_();
    if (on_holds) on_holds(faults_.back());
  };
}

// ---- Connections.

NodeId ApplicationHost::endpoint_of(std::uint32_t client) const {
  if (client < endpoints_.size()) return endpoints_[client];
  throw ScriptError(formatted("the script names client {}: there are {} clients, numbered from 0",
                              client, endpoints_.size()));
}

std::uint64_t ApplicationHost::dial(std::uint32_t client, NodeId server, std::uint16_t port) {
  if (!context().sockets.has_endpoint(server)) {
    throw ScriptError(formatted("the script connects to n{}, which does not exist", server.value));
  }
  return add(context().sockets.connect(endpoint_of(client), server, port));
}

std::uint64_t ApplicationHost::add(std::shared_ptr<Socket> socket) {
  const std::uint64_t connection = ++last_connection_;
  socket->on_change = [this, connection] {
    if (changed_.insert(connection).second) wake_();
  };
  open_.emplace(connection, std::move(socket));
  return connection;
}

void ApplicationHost::listen(std::uint32_t client, std::uint16_t port, std::uint64_t backlog) {
  const auto accept = [this, client, port](std::shared_ptr<Socket> socket) {
    accepted_.push_back({add(std::move(socket)), client, port});
    wake_();
  };
  context().sockets.listen(endpoint_of(client), port, accept, backlog);
}

void ApplicationHost::accept_datagrams(std::uint32_t client) {
  context().sockets.take_datagrams(endpoint_of(client), [this, client](Datagram datagram) {
    datagrams_.emplace_back(client, std::move(datagram));
    wake_();
  });
}

void ApplicationHost::unlisten(std::uint32_t client, std::uint16_t port) {
  context().sockets.unlisten(endpoint_of(client), port);
}

Socket& ApplicationHost::socket_of(std::uint64_t connection) {
  const auto found = open_.find(connection);
  if (found == open_.end()) {
    throw ScriptError(formatted("the script's connection {} is not open", connection));
  }
  return *found->second;
}

void ApplicationHost::close(std::uint64_t connection) {
  socket_of(connection).on_change = nullptr;
  open_.erase(connection);
  changed_.erase(connection);
}

void ApplicationHost::set_power(std::uint32_t client, bool is_on) {
  Sockets& sockets = context().sockets;
  is_on ? sockets.power_on(endpoint_of(client)) : sockets.kill(endpoint_of(client), true);
}

void ApplicationHost::tear_down() {
  while (!open_.empty()) close(open_.begin()->first);
  kept_.clear();
}

// ---- News.

std::vector<ApplicationHost::Accepted> ApplicationHost::take_accepted() {
  return std::exchange(accepted_, {});
}

std::vector<ApplicationHost::SocketChange> ApplicationHost::take_socket_changes() {
  std::vector<SocketChange> changes;
  for (const std::uint64_t connection : std::exchange(changed_, {})) {
    Socket& socket = socket_of(connection);
    changes.push_back({connection, socket.state(), socket.read_all()});
  }
  return changes;
}

std::vector<std::pair<std::uint32_t, Datagram>> ApplicationHost::take_datagrams() {
  return std::exchange(datagrams_, {});
}

std::vector<Nemesis::Change> ApplicationHost::take_fault_changes() {
  return std::exchange(faults_, {});
}

// ---- Faults.

void ApplicationHost::begin_faults() {
  if (option_value(plan(), "strike-first-boot") == 0) {
    for (Machine& machine : system_.machines()) machine.software().write_back();
  }
  world_.begin_faults();
}

void ApplicationHost::strike(FaultAction action) {
  world_.kernel().after(Duration{},
                        [this, struck = std::make_shared<FaultAction>(std::move(action))] {
                          system_.nemesis().strike(*struck);
                        });
}

bool ApplicationHost::is_cut(NodeId from, NodeId to) const {
  Network& network = context().network;
  return network.has_endpoint(from) && network.has_endpoint(to) && network.cut(from, to);
}

// ---- The nodes.

std::vector<NodeId> ApplicationHost::ready_nodes() const {
  const WorldView view(world_.kernel(), system_.machines());
  std::vector<NodeId> ready;
  const std::uint64_t groups = view.groups();
  for (const NodeView& node : view.nodes(kFirstGroup)) {
    bool led = node.serving && node.is_member();
    for (GroupId group = kFirstGroup; led && group.value <= groups; group = group.next()) {
      led = view.node(node.index, group).leader != NodeId{};
    }
    if (led) ready.push_back(node.id);
  }
  return ready;
}

void ApplicationHost::set_leader(std::optional<std::uint32_t> node) {
  for (Machine& machine : system_.machines()) {
    machine.software().assume_leads(machine.index() == node);
  }
}

void ApplicationHost::operate(std::uint32_t node, Operation operation) {
  if (node >= system_.machines().size())
    throw ScriptError(formatted("the script operates on n{}, which does not exist", node + 1));
  world_.kernel().after(Duration{}, [this, node, operation] {
    carry_out(operation, system_.machines()[node]);
    wake_();
  });
}

}  // namespace synchrodb::sim
