#include "sim/clients/redis_client.h"

#include <algorithm>
#include <utility>

#include "engine/env/sync.h"
#include "engine/requests/errors.h"
#include "sim/base/marks.h"

namespace synchrodb::sim {
namespace {

// The node cannot reach a leader; another one may.
bool unserved(const Reply& reply) {
  return reply.has_error_code("CLUSTERDOWN") || reply.has_error_code("TRYAGAIN");
}

// EXEC and scripts pass the refusal on within errors of their own.
bool refused(const Reply& reply) {
  return reply.is_error() &&
         reply.text().find(error_text(InternalError::kOutOfMemory)) != std::string::npos;
}

}  // namespace

RedisClient::RedisClient(Clock& clock, Fibers& fibers, Transport& transport, RandomStream& random,
                         const ClientOptions& options, std::vector<NodeId> nodes)
    : clock_(clock),
      fibers_(fibers),
      transport_(transport),
      random_(random),
      options_(options),
      nodes_(std::move(nodes)) {}

RedisClient::~RedisClient() = default;

void RedisClient::connect() {
  node_ = nodes_[random_.below(nodes_.size())];
  GatewayOptions options;
  options.retry.call_timeout = options_.retry.call_timeout;
  options.retry.attempt_timeout = options_.retry.attempt_timeout;
  options.max_forwarded_elements = options_.max_forwarded_elements;
  connection_.reset();
  // The node knows whom to ask: it answers with the leader's name.
  const NodeId leader = read_shortcut_ ? node_ : NodeId{};
  options.leader_of = [leader](GroupId) { return leader; };
  gateway_ = std::make_unique<Gateway>(
      clock_, fibers_, transport_, random_, node_, [leader] { return leader; }, options);
  session_.reset();
  connection_ = std::make_unique<Connection>(
      *gateway_, session_, clock_,
      [this](const std::vector<std::string>&, Duration, Reply&) { reached_leader_ = true; });
}

void RedisClient::pause(Duration length) {
  sleep_until(fibers_, clock_.now() + length);
}

std::vector<Reply> RedisClient::send_and_leave(std::vector<std::string> command, Duration after) {
  if (connection_ == nullptr) connect();
  const Instant leaves = clock_.now() + after;
  connection_->set_wait_options({{}, [this, leaves] { return clock_.now() < leaves; }, after});
  leaving_ = true;
  std::vector<Reply> replies = send({std::move(command)});
  leaving_ = false;
  left_ = clock_.now() >= leaves;
  if (left_) connection_.reset();
  if (connection_ != nullptr) connection_->set_wait_options({});
  return replies;
}

std::vector<Reply> RedisClient::send(std::vector<std::vector<std::string>> commands,
                                     ReadConsistency consistency) {
  if (connection_ == nullptr) connect();
  connection_->set_consistency(consistency);
  connection_->set_pipeline_order(order_);
  sending_ = true;
  left_ = false;
  reached_leader_ = false;
  std::vector<Reply> replies = exchange(std::move(commands));
  sending_ = false;
  refused_by_ = std::any_of(replies.begin(), replies.end(), refused) ? node_ : NodeId{};
  answered_ = connection_ != nullptr && !refused_by_;
  return replies;
}

// Drops the connection unless the node has served all of them.
std::vector<Reply> RedisClient::exchange(std::vector<std::vector<std::string>> commands) {
  // At a node that is down, each part of a long pipeline would take a timeout of its own.
  const Instant gives_up = clock_.now() + seconds(10);
  for (std::vector<std::string>& argv : commands) {
    if (clock_.now() > gives_up) {
      connection_.reset();
      return {};
    }
    connection_->add(std::move(argv));
  }
  connection_->finish();
  std::vector<Reply> replies = connection_->take_replies();
  SOMETIMES(connection_->lost(), "a client lost its connection amid a command");
  if (connection_->lost() || std::any_of(replies.begin(), replies.end(), unserved)) {
    connection_.reset();
  }
  return replies;
}

}  // namespace synchrodb::sim
