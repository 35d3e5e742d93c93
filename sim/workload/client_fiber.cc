#include "sim/workload/client_fiber.h"

#include <utility>

namespace synchrodb::sim {

ClientFiber::ClientFiber(const Surroundings& world, OperationMix& workload,
                         const ClientOptions& options, RedisClientOptions redis,
                         std::uint32_t number, NodeId endpoint, std::vector<NodeId> nodes)
    : world_(world),
      workload_(workload),
      owner_(world.kernel.add_owner("client")),
      clock_(world.kernel, owner_, endpoint.value, world.counters),
      fibers_(world.kernel, owner_, clock_),
      random_(world.streams.stream("workload", number)),
      library_random_(world.streams.stream("client", number)),
      transport_(world.network.attach(endpoint, owner_, clock_)),
      client_(clock_, fibers_, *transport_, library_random_, options, nodes),
      connection_({endpoint, clock_, fibers_, *world.sockets, library_random_}, redis,
                  std::move(nodes)),
      process_(static_cast<std::int32_t>(number)),
      only_reads_(static_cast<bool>(options.preferred)) {
  transport_->open();
}

namespace {

// All clients are silent at the same times.
TrueTime after_silence(TrueTime time, Duration silence) {
  if (silence == Duration{} || time.ns / silence.ns % 2 == 0) return time;
  return TrueTime{(time.ns / silence.ns + 1) * silence.ns};
}

}  // namespace

void ClientFiber::start(Duration interval, Duration silence, TrueTime from, TrueTime until,
                        std::int32_t step) {
  finished_ = false;
  process_step_ = step;
  interval_ = interval;
  fibers_.spawn("client", [this, silence, from, until, step] {
    TrueTime next = std::max(from, world_.kernel.now()) + random_.between(Duration{}, interval_);
    while ((next = after_silence(next, silence)) < until) {
      if (next > world_.kernel.now()) world_.kernel.sleep(next - world_.kernel.now());
      if (stopped_) break;
      if (only_reads_) {
        workload_.read_step(client_, random_, process_);
      } else if (!workload_.step(client_, connection_, random_, process_)) {
        process_ += step;
      }
      // Operations are due at a mean rate; one that took too long makes the next ones late, not
      // many.
      next = std::max(next, world_.kernel.now() + Duration{-interval_.ns}) +
             random_.between(interval_ / 2, interval_ * 3 / 2);
    }
    finished_ = true;
  });
}

std::optional<std::string> ClientFiber::ask_for_the_rest(std::size_t& kinds_served) {
  const std::span<const OperationKind> kinds = workload_.kinds();
  for (; kinds_served < kinds.size(); ++kinds_served) {
    bool served = false;
    const OperationKind& kind = kinds[kinds_served];
    if (!workload_.step_of(kind, client_, random_, process_, served)) process_ += process_step_;
    if (!served) return "operation of kind " + std::string(kind.name);
  }
  if (!workload_.read_all(client_, process_)) return "read of every key";
  return std::nullopt;
}

void ClientFiber::start_final_operations(TrueTime until, bool look_first,
                                         std::function<void(std::optional<std::string>)> done) {
  fibers_.spawn("final-operations", [this, until, look_first, done = std::move(done)] {
    bool looked = !look_first;
    std::size_t kinds_served = 0;
    std::optional<std::string> missing = "operation at all";
    while (missing && world_.kernel.now() < until) {
      looked = looked || workload_.read_all(client_, process_);
      missing = looked ? ask_for_the_rest(kinds_served) : "read of every key";
      if (missing) world_.kernel.sleep(milliseconds(100));
    }
    done(std::move(missing));
  });
}

}  // namespace synchrodb::sim
