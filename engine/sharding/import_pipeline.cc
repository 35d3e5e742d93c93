#include "engine/sharding/import_pipeline.h"

#include <optional>
#include <utility>

namespace synchrodb {

struct ImportPipeline::Sender {
  Sender(Env& env, ShardHost& host) : client(make_host_client(env, host)), given(env.fibers) {}

  Client client;
  Event given;
  GroupId group;
  std::optional<Request> request;
};

ImportPipeline::ImportPipeline(Env& env, ShardHost& host, std::size_t max_in_flight)
    : env_(env), host_(host), max_in_flight_(max_in_flight), answered_(env.fibers) {}

ImportPipeline::~ImportPipeline() = default;

bool ImportPipeline::send(GroupId group, std::vector<std::string> command) {
  while (busy_ == max_in_flight_) answered_.wait();
  if (failed_) return false;
  Sender& sender = find_idle();
  sender.group = group;
  sender.request = one_command(std::move(command));
  ++busy_;
  sender.given.set();
  return true;
}

bool ImportPipeline::finish() {
  while (busy_ > 0) answered_.wait();
  return !std::exchange(failed_, false);
}

ImportPipeline::Sender& ImportPipeline::find_idle() {
  for (const std::unique_ptr<Sender>& sender : senders_) {
    if (!sender->request) return *sender;
  }
  Sender* added = senders_.emplace_back(std::make_unique<Sender>(env_, host_)).get();
  env_.fibers.spawn("import", [this, added] { work(*added); });
  return *added;
}

void ImportPipeline::work(Sender& sender) {
  while (true) {
    sender.given.wait();
    if (!deliver(sender)) failed_ = true;
    sender.request.reset();
    --busy_;
    answered_.set();
  }
}

bool ImportPipeline::deliver(Sender& sender) {
  if (const Replica* replica = host_.replica(sender.group)) {
    const std::vector<NodeId> members = replica->protocol().configuration().members();
    if (!members.empty()) sender.client.set_nodes(members);
  }
  GroupClient& group = sender.client.group(sender.group);
  // Sessions are evicted between two moves. No copy runs after that answer.
  const Outcome outcome = group.execute_idempotent(*sender.request);
  return outcome.kind == Outcome::Kind::kOk && outcome.reply == Reply::ok();
}

}  // namespace synchrodb
