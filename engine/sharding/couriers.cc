#include "engine/sharding/couriers.h"

#include <optional>
#include <utility>

namespace synchrodb {

struct Couriers::Courier {
  Courier(Env& env, ShardHost& host) : client(make_host_client(env, host)), given(env.fibers) {}

  Client client;
  Event given;
  GroupId group;
  std::optional<Request> request;
};

Couriers::Couriers(Env& env, ShardHost& host, std::size_t most)
    : env_(env), host_(host), most_(most), answered_(env.fibers) {}

Couriers::~Couriers() = default;

bool Couriers::send(GroupId group, std::vector<std::string> step) {
  while (busy_ == most_) answered_.wait();
  if (failed_) return false;
  Courier& courier = find_idle();
  courier.group = group;
  courier.request = one_command(std::move(step));
  ++busy_;
  courier.given.set();
  return true;
}

bool Couriers::finish() {
  while (busy_ > 0) answered_.wait();
  return !std::exchange(failed_, false);
}

Couriers::Courier& Couriers::find_idle() {
  for (const std::unique_ptr<Courier>& courier : couriers_) {
    if (!courier->request) return *courier;
  }
  Courier* added = couriers_.emplace_back(std::make_unique<Courier>(env_, host_)).get();
  env_.fibers.spawn("courier", [this, added] { work(*added); });
  return *added;
}

void Couriers::work(Courier& courier) {
  while (true) {
    courier.given.wait();
    if (!deliver(courier)) failed_ = true;
    courier.request.reset();
    --busy_;
    answered_.set();
  }
}

bool Couriers::deliver(Courier& courier) {
  if (const Replica* replica = host_.replica(courier.group)) {
    const std::vector<NodeId> members = replica->protocol().configuration().members();
    if (!members.empty()) courier.client.set_nodes(members);
  }
  GroupClient& group = courier.client.group(courier.group);
  Outcome outcome = group.execute(*courier.request);
  // Sessions are evicted between two moves. No copy runs after that answer.
  if (outcome.reply.has_error_code("SESSIONEXPIRED")) outcome = group.execute(*courier.request);
  return outcome.kind == Outcome::Kind::kOk && outcome.reply == Reply::ok();
}

}  // namespace synchrodb
