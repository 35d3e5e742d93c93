#include "engine/node/node.h"

#include <algorithm>
#include <map>
#include <utility>

#include "consensus/raft/raft.h"
#include "engine/node/epoch_founder.h"
#include "engine/placement/node_request.h"
#include "engine/placement/shard_state.h"
#include "engine/router/status.h"
#include "engine/sharding/cut.h"
#include "engine/sharding/lost_groups.h"

namespace synchrodb {

Node::Node(Env& env, NodeOptions options, std::vector<GroupOptions> groups)
    : env_(env),
      options_(std::move(options)),
      groups_(std::move(groups)),
      view_(env, *this, options_.view, options_.raft) {
  routes_.is_dispensable = [this](GroupId group) {
    return routes_.map.count_of(group) == 0 && is_dispensable(*this, group);
  };
}

Node::~Node() = default;

const Replica* Node::replica(GroupId group) const {
  const std::size_t usual = group.value - 1;
  if (usual < replicas_.size() && replicas_[usual]->group() == group) return replicas_[usual];
  for (const Replica* hosted : replicas_) {
    if (hosted->group() == group) return hosted;
  }
  return nullptr;
}

Replica* Node::replica(GroupId group) {
  return const_cast<Replica*>(std::as_const(*this).replica(group));
}

GroupSummary Node::summary(std::size_t position) const {
  GroupSummary group = shard_services_ != nullptr ? shard_services_->quiescence().summary(position)
                                                  : summarize(*replicas_[position]);
  if (view_.active()) group.leader = leader(replicas_[position]->group());
  return group;
}

bool Node::holds(GroupId group) const {
  const Replica* own = replica(group);
  if (own == nullptr || !view_.active() || group == kMetaGroup) return own != nullptr;
  return leads(*own) || (own->protocol().configuration().contains(env_.self) && !own->vacant());
}

NodeId Node::leader(GroupId group) const {
  const Replica* own = replica(group);
  const ProtocolStatus status = own != nullptr ? own->protocol().status() : ProtocolStatus{};
  if (!view_.active() || (status.leader && holds(group))) return status.leader;
  return view_.leader(group, status.term);
}

// By the leader's word first: a replica that has lost its log does not know its configuration.
bool Node::is_needed_by(GroupId group) const {
  if (!view_.active() || group == kMetaGroup) return true;
  if (const std::optional<LedGroup> led = view_.group(group))
    return led->members.is_voter(env_.self);
  if (!replica(kMetaGroup)->state_machine().shards().needs(group)) return false;
  const Placement::Group* placed =
      replica(kMetaGroup)->state_machine().shards().directory.placement.find(group);
  return placed == nullptr || contains(placed->voters, env_.self);
}

bool Node::is_damaged(GroupId group) const {
  if (!replica(group)->protocol().status().recovering) return false;
  // A dropped replica is recovering, too. Whether there may be any is known once the node serves.
  return group == kMetaGroup || (serving_ && !view_.active()) || found_damaged_.contains(group);
}

bool Node::votes_alone(const Replica& replica) const {
  const Configuration& members = replica.protocol().configuration();
  return !members.joint() && members.voters == std::vector{env_.self};
}

bool Node::is_sole_voter() const {
  return std::ranges::all_of(replicas_, [this](const Replica* one) { return votes_alone(*one); });
}

void Node::run() {
  Result<> ready = recover();
  if (!ready) {
    env_.observer.on_fatal(ready.error().message.c_str());
    return;
  }
  for (Replica* replica : replicas_) run_replica(*replica);
  serving_ = true;
  for (const Replica* replica : replicas_) note_placement(*replica);
  env_.transport.serve(this);
  disk_->start(*writer_);
  const Error failure = writer_->run();
  if (has_lost_folder()) return;  // its memory may be the last copy
  env_.transport.serve(nullptr);
  env_.observer.on_fatal(failure.message.c_str());
}

void Node::run_replica(Replica& replica) {
  replica.on_placement = [this, &replica] { note_placement(replica); };
  env_.fibers.spawn("replica", [&replica] { replica.run(); });
}

void Node::note_placement(const Replica& changed) {
  const ShardState& shards = changed.state_machine().shards();
  if (shards.in_use()) routes_.learn(shards.map);
  if (!routes_.sharded || replica(kMetaGroup) == nullptr) return;
  const std::uint32_t level = replica(kMetaGroup)->state_machine().feature_level();
  for (Replica* hosted : replicas_) {
    if (hosted->group() == kMetaGroup) continue;
    if (hosted == &changed || changed.group() == kMetaGroup) hosted->follow_feature_level(level);
  }
  if (shard_services_ == nullptr) {
    ShardHost& host = *this;
    shard_services_ =
        std::make_unique<ShardServices>(env_, host, options_.shard_services, options_.raft);
  }
  shard_services_->wake();
  follow_recoveries();
  if (!placement_of(*this).selective) return;
  // So that the next start need not wait for an election to know that.
  if (!view_.active()) replica(kMetaGroup)->request_snapshot();
  view_.start();
  shard_services_->start_dropping();
}

void Node::follow_recoveries() {
  Replica& meta = *replica(kMetaGroup);
  const Recoveries& recoveries = meta.state_machine().shards().directory.recoveries;
  for (const auto& [group, recovery] : recoveries.latest) {
    if (Replica* hosted = replica(group)) hosted->enter_epoch(recovery.epoch);
  }
  const std::uint64_t known = std::exchange(last_epoch_, recoveries.last_epoch());
  // So that the node refuses the stopped nodes from its next start on.
  if (known < last_epoch_) meta.request_snapshot();
  if (known == 0 && last_epoch_ > 0)
    env_.fibers.spawn("epochs", [this] { found_epochs(env_, *this); });
}

// Until a group has had a leader, only the first group's directory knows its members.
Result<> Node::host_new_groups() {
  Replica* first = replica(kMetaGroup);
  if (first == nullptr) return {};
  for (GroupId id{2}; id.value <= first->state_machine().shards().directory.groups();
       id = id.next()) {
    if (replica(id) != nullptr) continue;
    GroupOptions group{
        id, {}, options_.changes_of_others ? options_.changes_of_others(id) : nullptr};
    group.founders.voters = first->state_machine().shards().directory.initial_voters[id.value - 2];
    // A sole founder leads the first group. If it does not, it has restarted empty and is reading
    // of an old founding: it would elect itself beside the members that were added since.
    const bool alone = group.founders.voters == std::vector{env_.self};
    if (options_.raft.volatile_log && alone && !leads(*first)) group.founders = {};
    DurableState durable = std::move(dormant_[id]);
    dormant_.erase(id);
    if (Result<> started = start_group(group, std::move(durable)); !started) return started;
    if (!serving_) continue;
    run_replica(*replicas_.back());
    note_placement(*replicas_.back());
    first->request_snapshot();  // so that the next start need not wait for an election
  }
  return {};
}

Result<> Node::recover() {
  storage_ = make_storage(env_.disk, env_.buggify, env_.observer, options_.storage);
  disk_ = std::make_unique<DiskWatch>(env_, *storage_, replicas_, options_.on_disk_trouble);
  Result<std::map<GroupId, DurableState>> recovered = storage_->recover();
  if (!recovered) return recovered.error();
  writer_ = std::make_unique<Writer>(env_, *storage_, options_.storage);
  writer_->before_feature_level(options_.before_feature_level);
  dormant_ = std::move(recovered).value();
  for (const GroupOptions& group : groups_) {
    DurableState durable = std::move(dormant_[group.id]);
    dormant_.erase(group.id);
    if (Result<> started = start_group(group, std::move(durable)); !started) return started;
  }
  return host_new_groups();
}

Result<> Node::start_group(const GroupOptions& group, DurableState durable) {
  env_.observer.on_recovered(group.id, durable);
  if (durable.fault) {
    env_.observer.on_storage_fault(group.id, *durable.fault);
    found_damaged_.insert(group.id);
  }
  const std::optional<SnapshotMeta> snapshot = durable.snapshot;
  RaftOptions raft = options_.raft;
  raft.feature_level = options_.replica.feature_level;
  if (const Replica* first = replica(kMetaGroup)) {
    raft.compaction_tail_bytes = share_of_one_group(
        raft.compaction_tail_bytes, first->state_machine().shards().directory.groups());
  }
  const Now now = env_.clock.both();
  auto core = std::make_unique<Raft>(env_.self, raft, group.founders, std::move(durable),
                                     env_.random, io_, now);
  std::unique_ptr<Protocol> protocol = options_.wrap_raft
                                           ? options_.wrap_raft(group.id, std::move(core), now.mono)
                                           : std::move(core);
  auto replica = std::make_unique<Replica>(env_, group.id, options_.replica, *storage_, *writer_,
                                           std::move(protocol));
  replica->listen(group.changes);
  if (snapshot) {
    if (Result<> restored = replica->restore_from_disk(*snapshot); !restored) return restored;
  }
  // The limit may have changed while the snapshot was read.
  replica->set_max_memory(options_.replica.max_memory_bytes, options_.replica.eviction);
  replicas_.push_back(replica.get());
  hosted_.push_back(std::move(replica));
  return {};
}

Result<std::unique_ptr<SnapshotReader>> Node::take_cut(LostSlots* lost) {
  if (writer_ != nullptr) writer_->check_folder();
  if (has_lost_folder() && is_sole_voter()) return take_cut_of_halted_node(env_, *this);
  return synchrodb::take_cut(env_, *this, lost);
}

void Node::on_message(PeerMessage message) {
  if (message.node_heartbeat != nullptr) {
    if (shard_services_ != nullptr)
      shard_services_->quiescence().hear(message.from, std::move(message.node_heartbeat));
  } else if (Replica* replica = this->replica(message.group)) {
    replica->hear_time(message);
    replica->receive(message.from, std::move(message.message));
  }
}

void Node::on_sign_of_life(NodeId from) {
  for (Replica* replica : replicas_) replica->hear(from);
  if (shard_services_ != nullptr) shard_services_->quiescence().on_sign_of_life(from);
  view_.on_sign_of_life(from);
}

void Node::on_unreachable(NodeId node) {
  if (!options_.raft.fast_failover) return;
  view_.on_unreachable(node);
  for (Replica* replica : replicas_) replica->on_unreachable(node);
  if (shard_services_ != nullptr) shard_services_->quiescence().on_unreachable(node);
}

void Node::on_request(ClientRequest&& request, std::unique_ptr<Responder> responder) {
  if (request.kind == ClientRequest::Kind::kStatus && request.target) {
    relay_status(env_.transport, std::move(request), env_.clock.now() + kStatusTimeout,
                 std::move(responder));
    return;
  }
  if (request.kind == ClientRequest::Kind::kNode)
    return on_node_request(std::move(request), std::move(responder));
  if (request.group != kMetaGroup && request.kind == ClientRequest::Kind::kWrite &&
      options_.hold_write && options_.hold_write(request, responder))
    return;
  serve_in_group(std::move(request), std::move(responder));
}

void Node::serve_in_group(ClientRequest&& request, std::unique_ptr<Responder> responder) {
  Replica* replica = this->replica(request.group);
  // With other voters, a leader commits without its own disk until it has handed over.
  if (request.kind == ClientRequest::Kind::kWrite && replica != nullptr &&
      (has_lost_folder() || writer_->free_space().log_waits()) && votes_alone(*replica))
    return responder->reply(node_refusal("the node takes no writes: " + disk_obstacle()));
  if (replica != nullptr && can_answer(*replica, request))
    return replica->request(std::move(request), std::move(responder));
  const bool only_asks = replica != nullptr && request.kind == ClientRequest::Kind::kStatus;
  ClientReply elsewhere;
  elsewhere.status = only_asks ? ClientReply::Status::kOk : ClientReply::Status::kNotLeader;
  elsewhere.leader = leader(request.group);
  responder->reply(std::move(elsewhere));
}

// A new replica must not show a stale read less than the leader has shown or told through this
// node.
bool Node::can_answer(const Replica& replica, const ClientRequest& request) const {
  if (!view_.active()) return true;
  if (!holds(request.group)) return false;
  if (request.kind != ClientRequest::Kind::kStaleRead) return true;
  const auto shown = routes_.shown.find(request.group);
  return shown == routes_.shown.end() || replica.visible() >= shown->second;
}

void Node::on_node_request(ClientRequest&& request, std::unique_ptr<Responder> responder) {
  if (is_for(NodeRequest::kReport, request) || is_for(NodeRequest::kDescribe, request))
    return responder->reply(view_.answer(request));
  if (is_for(NodeRequest::kCut, request) && shard_services_ != nullptr)
    return shard_services_->cuts().serve(std::move(request), std::move(responder));
  if (is_for(NodeRequest::kLogEnd, request) && replica(request.group) != nullptr)
    return responder->reply(node_reply(LogEnd::of(*replica(request.group)).encode()));
  if (is_for(NodeRequest::kFeed, request) && options_.serve_feed)
    return options_.serve_feed(std::move(request), std::move(responder));
  if (is_for(NodeRequest::kClients, request) && options_.answer_about_clients)
    return responder->reply(options_.answer_about_clients(request));
  if ((is_for(NodeRequest::kCondition, request) || is_for(NodeRequest::kDigest, request)) &&
      options_.answer_monitor)
    return responder->reply(options_.answer_monitor(request));
  responder->reply(node_refusal("this node does not serve such a request"));
}

}  // namespace synchrodb
