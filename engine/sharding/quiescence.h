// Lets the idle groups of a node sleep (consensus/raft/sleep.cc), and wakes them when another node
// falls silent or disagrees. The meta group stays awake: the others take their time from it.
//
// One node heartbeat to each member stands for the heartbeats of all sleeping groups. It names
// them, because a node can be alive although it has stopped leading one. While no heartbeat says
// anything new, no sleeping replica is touched.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "consensus/options.h"
#include "engine/sharding/shard_host.h"

namespace synchrodb {

class Quiescence {
 public:
  // A group falls asleep once its log has stood still for `idle`. References outlive this.
  Quiescence(Env& env, ShardHost& host, const RaftOptions& raft, Duration idle);

  // A fiber's body; ends only by cancellation.
  void run();

  // Neither parks.
  void hear(NodeId from, std::shared_ptr<const NodeHeartbeat> heartbeat);
  void on_sign_of_life(NodeId from);
  // Its last heartbeat does not count any more, so its followers stay awake.
  void on_unreachable(NodeId node);
  // See ShardHost::summary.
  GroupSummary summary(std::size_t position) const;

 private:
  // Another member of the meta group.
  struct Peer {
    std::shared_ptr<const NodeHeartbeat> said;  // null: it is absent
    Instant heard;
    unsigned excused = 0;  // absences of this node, since then
    NodeHeartbeat to_say;
  };
  struct Group {
    bool undisturbed = false;  // it was asleep at the last look, and has had no input since
    GroupSummary summary;      // while it is undisturbed
    Index last;                // of its log
    Instant idle_since;
  };

  void follow_members();
  void excuse_absence(Instant now);
  void note_silence(Instant now);
  void look_at(Replica& replica, Group& group, Instant now);
  bool may_miss_a_learner(const Replica& replica) const;
  bool leader_sleeps(Replica& replica, const ProtocolStatus& status, Group& group, Instant now);
  bool follower_sleeps(Replica& replica, const ProtocolStatus& status);
  void bring_up_to_date(Replica& replica);
  void send_heartbeats();

  Env& env_;
  ShardHost& host_;
  Duration interval_;
  Duration silence_;  // after which a member is absent
  Duration idle_;
  std::map<NodeId, Peer> peers_;
  std::vector<NodeId> present_;
  bool news_ = false;          // of the peers, since the last look
  bool member_ = false;        // this node is in the meta group, and hears from its leader
  std::vector<Group> groups_;  // as the host's replicas, which are numbered from 1
};

}  // namespace synchrodb
