// A machine outside of the cluster, from which an operator uses the client library.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "engine/router/client.h"
#include "sim/cluster/process.h"

namespace synchrodb::sim {

struct OperatorMachine {
  // `stream`: the name of its random stream.
  OperatorMachine(const Surroundings& world, NodeId endpoint, const char* stream)
      : owner(world.kernel.add_owner("operator")),
        clock(world.kernel, owner, endpoint.value, world.counters),
        fibers(world.kernel, owner, clock),
        random(world.streams.stream(stream)),
        transport(world.network.attach(endpoint, owner, clock)) {
    transport->open();
  }

  Client make_client(const ClientOptions& options, std::vector<NodeId> nodes) {
    return Client(clock, fibers, *transport, random, options, std::move(nodes));
  }

  Owner owner;
  SimClock clock;
  SimFibers fibers;
  Stream random;
  std::unique_ptr<NodeTransport> transport;
};

}  // namespace synchrodb::sim
