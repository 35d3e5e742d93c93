// The operator: membership changes and leadership transfers.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include <string>
#include "engine/router/client.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/operator_machine.h"

namespace synchrodb::sim {

class Admin {
 public:
  // `by_commands`: a change of one member is asked of a node's Administrator, as `synchrodb-cli
  // cluster add` and `remove` do, and not of Raft.
  Admin(const Surroundings& world, Cluster& cluster, NodeId endpoint, bool by_commands);

  // Each starts a fiber and returns at once. Steps that fail are tried again until stop().
  // `done`: what to do when the change is committed, on the operator's fiber.
  // `fewest`: a removal that would leave fewer voters, with all that are under way when its turn
  // comes, is let be.
  void change(std::vector<ConfigurationChange> steps, std::size_t fewest,
              std::function<void()> done = {});
  void transfer(GroupId group, NodeId target);
  // One change asked of one node, once.
  void ask(NodeId node, const ConfigurationChange& change, std::function<void()> done);
  void stop() { stopped_ = true; }

  bool by_commands() const { return by_commands_; }
  // Whether no change is under way.
  bool idle() const { return under_way_ == 0; }
  // Changes asked for so far.
  std::uint64_t changes_begun() const { return changes_begun_; }

 private:
  // What was so when a command about a node began.
  struct Before {
    Index commit;  // of the first group
    std::uint64_t groups;
    std::uint64_t life_of_asked;
    std::uint64_t life;
    bool running;
    bool voter;
  };

  bool change_step(const ConfigurationChange& step, std::size_t fewest);
  bool ask_until_done(const ConfigurationChange& step, std::size_t fewest);
  bool ask_once(const ConfigurationChange& step);
  void judge_command(const ConfigurationChange& step, NodeId asked, TrueTime begun,
                     const Result<>& answer);
  void judge_failure(const ConfigurationChange& step, NodeId asked, const std::string& why);
  Before look_before(NodeId node, NodeId asked);
  // Empty: the command has kept its promises.
  std::string broken_promise(const ConfigurationChange& step, NodeId asked, const Before& before);
  bool transfer_by_command(NodeId target);
  bool leaves_enough(const ConfigurationChange& step, std::size_t fewest) const;
  bool already(const ConfigurationChange& step) const;
  Client make_client(NodeId preferred = {});

  Surroundings world_;
  Cluster& cluster_;
  OperatorMachine machine_;
  bool by_commands_;
  bool stopped_ = false;
  bool doubts_ = false;  // some change may still take effect unasked
  std::uint64_t changes_begun_ = 0;
  std::uint64_t under_way_ = 0;
  std::multiset<NodeId> leaving_;  // by changes under way
};

}  // namespace synchrodb::sim
