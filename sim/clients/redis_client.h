// A Redis client that is connected to one node: its commands go through the session layer that
// serves real connections (engine/connection/).
//
// The node's end of the connection stands at the client's place, so that faults strike the way from
// there on. A client whose connection is lost, or whose node cannot serve it, connects to another.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "engine/connection/connection.h"
#include "engine/connection/gateway.h"
#include "engine/connection/session.h"

namespace synchrodb::sim {

class RedisClient {
 public:
  // References outlive the client. `options`: how long it waits.
  RedisClient(Clock& clock, Fibers& fibers, Transport& transport, RandomStream& random,
              const ClientOptions& options, std::vector<NodeId> nodes);
  ~RedisClient();

  // Sends all commands at once and parks until they are answered. One reply a command, in order; of
  // those that are missing at the end nobody knows what became, and the next commands begin a new
  // connection.
  std::vector<Reply> send(std::vector<std::vector<std::string>> commands,
                          ReadConsistency consistency = ReadConsistency::kLinearizable);

  // A command that may wait, as BLPOP does, by a client that leaves after so long: nil if it has
  // had no answer by then.
  std::vector<Reply> send_and_leave(std::vector<std::string> command, Duration after);

  // Does nothing for so long; the connection stays.
  void pause(Duration length);

  void set_nodes(std::vector<NodeId> nodes) { nodes_ = std::move(nodes); }
  void set_pipeline_order(PipelineOrder order) { order_ = order; }
  // The node takes itself for the leader of every group, rightly or not: see Gateway::read.
  void set_read_shortcut(bool on) { read_shortcut_ = on; }

  // The node whose replies it awaits now; 0: none. A client that waits until it leaves is owed
  // none.
  NodeId awaited() const { return sending_ && !leaving_ ? node_ : NodeId{}; }
  // Whether it left during the last command, which was then neither served nor refused.
  bool left() const { return left_; }
  // Whether all of the last commands had a reply, and none said that its node cannot serve.
  bool answered() const { return answered_; }
  // Whether one of the last commands went to a leader: a node answers some by itself.
  bool reached_leader() const { return reached_leader_; }
  // The node that refused one of the last commands for want of memory; 0: none.
  NodeId refused_by() const { return refused_by_; }

 private:
  void connect();
  std::vector<Reply> exchange(std::vector<std::vector<std::string>> commands);

  Clock& clock_;
  Fibers& fibers_;
  Transport& transport_;
  RandomStream& random_;
  ClientOptions options_;
  std::vector<NodeId> nodes_;
  std::unique_ptr<Gateway> gateway_;  // of the node that it is connected to
  Session session_;
  std::unique_ptr<Connection> connection_;  // null: to be made
  PipelineOrder order_ = PipelineOrder::kStrict;
  NodeId node_;
  NodeId refused_by_;
  bool read_shortcut_ = false;
  bool sending_ = false;
  bool leaving_ = false;
  bool left_ = false;
  bool answered_ = false;
  bool reached_leader_ = false;
};

}  // namespace synchrodb::sim
