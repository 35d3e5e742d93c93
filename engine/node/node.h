// One node: storage, the writer, and a replica for each group that it hosts. It hosts the groups
// that it is made with, and those that the first of them founds (engine/sharding/). The replica of
// a group that is placed elsewhere is empty, and hears nothing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "consensus/options.h"
#include "engine/env/env.h"
#include "engine/node/disk_watch.h"
#include "engine/replica/driver/writer.h"
#include "engine/replica/replica.h"
#include "engine/sharding/cluster_view.h"
#include "engine/sharding/shard_services.h"
#include "engine/storage/storage.h"

namespace synchrodb {

class Raft;

struct NodeOptions {
  RaftOptions raft;
  StorageOptions storage;
  ReplicaOptions replica;
  Writer::BeforeFeatureLevel before_feature_level = {};
  // What a replica drives in the place of its Raft, which has started at `now`; empty: that itself.
  std::function<std::unique_ptr<Protocol>(GroupId, std::unique_ptr<Raft>, Instant now)> wrap_raft =
      {};
  ShardServicesOptions shard_services = {};
  // Who is told of what the entries of a further group change, and outlives the node. Empty:
  // nobody.
  std::function<ChangeListener*(GroupId)> changes_of_others = {};
  ViewOptions view = {};
  // Answers the requests for NodeRequest::kFeed; must not park. Empty: they are refused.
  std::function<void(ClientRequest&&, std::unique_ptr<Responder>)> serve_feed = {};
  // The same for NodeRequest::kClients.
  std::function<ClientReply(const ClientRequest&)> answer_about_clients = {};
  // The same for NodeRequest::kCondition and kDigest.
  std::function<ClientReply(const ClientRequest&)> answer_monitor = {};
  // Sees each write to another group than the first; must not park. True: it has taken the write,
  // and passes it to Node::serve_in_group() later.
  std::function<bool(ClientRequest&, std::unique_ptr<Responder>&)> hold_write = {};
  // Must not park.
  DiskWatch::OnTrouble on_disk_trouble = {};
};

struct GroupOptions {
  GroupId id;
  // The founding members; empty on a node that joins later. Only looked at when the node's disk
  // holds nothing of the group yet.
  Configuration founders;
  // Who is told of what the group's entries change; null: nobody. Outlives the node.
  ChangeListener* changes = nullptr;
};

// Lives within one Env; destroyed before it, after its fibers have unwound.
class Node final : public PeerHandler, public ShardHost {
 public:
  Node(Env& env, NodeOptions options, std::vector<GroupOptions> groups);
  ~Node() override;

  // The body of the node's first fiber: recovers from disk, then serves. Returns only when the node
  // cannot go on (Observer::on_fatal has been told why), or has lost its folder and goes on without
  // writing. Otherwise it ends by cancellation.
  void run();

  // Null until recovery is done.
  const Replica* replica(GroupId group) const;
  Replica* replica(GroupId group) override;
  // In the order of their ids.
  const std::vector<Replica*>& replicas() const override { return replicas_; }
  GroupSummary summary(std::size_t position) const override;
  bool holds(GroupId group) const override;
  NodeId leader(GroupId group) const override;
  Duration disk_busy_for() const override {
    return writer_ != nullptr ? writer_->busy_for(env_.clock.now()) : Duration{};
  }
  DiskReport disk_report() const override { return disk_ ? disk_->report() : DiskReport{}; }
  bool has_lost_folder() const override { return writer_ != nullptr && writer_->halted(); }
  // See DiskWatch::obstacle.
  std::string disk_obstacle() const { return disk_ ? disk_->obstacle() : ""; }
  // Whether no other node votes in any group, so that this one's state is always the latest.
  bool is_sole_voter() const;
  std::uint64_t replica_move_rate() const override { return view_.options().replica_move_rate; }
  // What the replicas that start from here on begin with, such as those still to be recovered.
  void set_initial_max_memory(std::size_t bytes, EvictionPolicy eviction) {
    options_.replica.max_memory_bytes = bytes;
    options_.replica.eviction = eviction;
  }
  // Whether a quorum of the group may count on this node.
  bool is_needed_by(GroupId group) const;
  // Whether the replica recovers from damage. One that was dropped recovers too, and the disk does
  // not say why it lacks entries: where drops are possible, only damage found since the start
  // counts.
  bool is_damaged(GroupId group) const;
  void purge_disk() override { writer_->request_purge(); }
  ClusterView& view() { return view_; }
  const ClusterView& view() const { return view_; }
  // Null until the disk has been read.
  const Writer* writer() const { return writer_.get(); }
  // Where slots are, by the newest that any replica of this node has applied.
  Routes& routes() { return routes_; }
  const Routes& routes() const { return routes_; }
  // A backup of several groups (engine/sharding/cut.h). From any fiber of the node; parks.
  Result<std::unique_ptr<SnapshotReader>> take_cut(LostSlots* lost = nullptr);

  // Hands a request to its group's replica, or answers with the leader's name. Never parks.
  void serve_in_group(ClientRequest&& request, std::unique_ptr<Responder> responder);

  void on_message(PeerMessage message) override;
  void on_request(ClientRequest&& request, std::unique_ptr<Responder> responder) override;
  void on_sign_of_life(NodeId from) override;
  void on_unreachable(NodeId node) override;

 private:
  Result<> recover();
  Result<> start_group(const GroupOptions& group, DurableState durable);
  void run_replica(Replica& replica);
  void note_placement(const Replica& changed);
  void follow_recoveries();
  Result<> host_new_groups() override;
  void on_node_request(ClientRequest&& request, std::unique_ptr<Responder> responder);
  bool votes_alone(const Replica& replica) const;
  bool can_answer(const Replica& replica, const ClientRequest& request) const;

  Env& env_;
  NodeOptions options_;
  std::vector<GroupOptions> groups_;
  IoSequence io_;
  std::unique_ptr<Storage> storage_;
  std::unique_ptr<DiskWatch> disk_;
  std::unique_ptr<Writer> writer_;
  std::vector<std::unique_ptr<Replica>> hosted_;
  std::vector<Replica*> replicas_;  // the same
  // What recovery found of groups whose founding the first group has not applied again yet.
  std::map<GroupId, DurableState> dormant_;
  std::set<GroupId> found_damaged_;  // by this start's recovery
  Routes routes_;
  ClusterView view_;
  std::unique_ptr<ShardServices> shard_services_;  // once there are several groups
  std::uint64_t last_epoch_ = 0;                   // of the recoveries that it has followed
  bool serving_ = false;
};

}  // namespace synchrodb
