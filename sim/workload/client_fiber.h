// A simulated client: a fiber that uses the real client library over the simulated network.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/router/client.h"
#include "sim/clients/redis_client.h"
#include "sim/clock/sim_clock.h"
#include "sim/cluster/process.h"
#include "sim/kernel/sim_fibers.h"
#include "sim/network/network.h"
#include "sim/workload/operation_mix.h"

namespace synchrodb::sim {

class ClientFiber {
 public:
  // `number`: from 0; Jepsen's first process of this client. `endpoint`: its id on the network.
  ClientFiber(const Surroundings& world, OperationMix& workload, const ClientOptions& options,
              RedisClientOptions redis, std::uint32_t number, NodeId endpoint,
              std::vector<NodeId> nodes);

  // Operations at this mean interval from `from` to `until`, each drawn from the client's own
  // stream. `silence`: asks for so long, then not for as long, together with all others; 0: always
  // asks. `step`: how far process numbers of one client are apart.
  void start(Duration interval, Duration silence, TrueTime from, TrueTime until, std::int32_t step);
  // From the next operation on.
  void slow_down_to(std::int64_t percent) { interval_ = interval_ * 100 / percent; }
  // Asks for each kind of operation until it is served, then reads every key; gives up at `until`.
  // `look_first`: reads every key before that, too. `done` is told what was not served; nothing:
  // all was.
  void start_final_operations(TrueTime until, bool look_first,
                              std::function<void(std::optional<std::string>)> done);

  // No operation more; one that is under way is finished.
  void stop() { stopped_ = true; }

  bool finished() const { return finished_; }
  void set_nodes(const std::vector<NodeId>& nodes) {
    client_.set_nodes(nodes);
    connection_.set_nodes(nodes);
  }

 private:
  // Of the last phase; the next attempt goes on from there.
  std::optional<std::string> ask_for_the_rest(std::size_t& kinds_served);

  Surroundings world_;
  OperationMix& workload_;
  Owner owner_;
  SimClock clock_;
  SimFibers fibers_;
  Stream random_;
  Stream library_random_;
  std::unique_ptr<NodeTransport> transport_;
  Client client_;
  RedisClient connection_;
  Duration interval_;
  std::int32_t process_;
  std::int32_t process_step_ = 1;
  bool only_reads_;  // of clients that stay with one node
  bool finished_ = true;
  bool stopped_ = false;
};

}  // namespace synchrodb::sim
