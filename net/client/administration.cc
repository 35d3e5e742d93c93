#include "net/client/administration.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "engine/base/hex.h"
#include "net/client/health_messages.h"

namespace synchrodb::net::administration {
namespace {

std::string text_of(capnp::Text::Reader text) {
  return {text.begin(), text.size()};
}

GroupStatus group_of(wire::GroupStatus::Reader in) {
  GroupStatus out;
  out.group = in.getGroup();
  out.role = text_of(in.getRole());
  out.term = in.getTerm();
  out.leader = in.getLeader();
  out.commit = in.getCommit();
  out.applied = in.getApplied();
  out.first_index = in.getFirstIndex();
  out.last_index = in.getLastIndex();
  out.durable_index = in.getDurableIndex();
  out.snapshot_index = in.getSnapshotIndex();
  out.keys = in.getKeys();
  out.memory_bytes = in.getMemoryBytes();
  out.log_bytes = in.getLogBytes();
  out.recovering = in.getRecovering();
  for (const auto feature : in.getHeldBack()) out.held_back.push_back(text_of(feature));
  for (const std::uint64_t node : in.getHeldBackBy()) out.held_back_by.push_back(node);
  return out;
}

NodeStatus node_of(wire::NodeStatus::Reader in) {
  NodeStatus out;
  out.node = in.getNode();
  const capnp::Data::Reader cluster = in.getCluster();
  KJ_REQUIRE(cluster.size() == out.cluster.size(), "the server's cluster id is not 16 bytes long");
  std::copy(cluster.begin(), cluster.end(), out.cluster.begin());
  out.version = text_of(in.getVersion());
  out.uptime_seconds = in.getUptimeSeconds();
  out.kept_out = in.getKeptOut();
  out.not_ready = in.getNotReady();
  out.election_quorum_surplus = in.getElectionQuorumSurplus();
  for (const auto group : in.getGroups()) out.groups.push_back(group_of(group));
  return out;
}

Member member_of(wire::Member::Reader in) {
  Member out;
  out.node = in.getNode();
  out.role = text_of(in.getRole());
  out.leader = in.getLeader();
  out.rpc = text_of(in.getRpc());
  out.resp = text_of(in.getResp());
  out.connected = in.getConnected();
  out.match_index = in.getMatchIndex();
  out.last_heard_ms = in.getLastHeardMs();
  return out;
}

Slots slots_of(wire::SlotRange::Reader in) {
  return {in.getFirst(), in.getLast()};
}

Shard shard_of(wire::Shard::Reader in) {
  Shard out{in.getGroup(), in.getLeader(), {}, {}, in.getKeys(), in.getMemoryBytes()};
  for (const std::uint64_t node : in.getVoters()) out.voters.push_back(node);
  for (const auto slots : in.getSlots()) out.slots.push_back(slots_of(slots));
  return out;
}

Shards shards_of(wire::Shards::Reader in) {
  Shards out{
      {}, in.getSlotsToMove(), in.getCopies(), in.getReplicasToMove(), text_of(in.getObstacle())};
  out.received_bytes = in.getReceivedBytes();
  for (const auto shard : in.getGroups()) out.groups.push_back(shard_of(shard));
  for (const auto node : in.getNodes()) {
    out.nodes.push_back({node.getNode(), text_of(node.getZone()), text_of(node.getHost()),
                         text_of(node.getState())});
  }
  return out;
}

std::vector<SlotMove> slot_moves_of(capnp::List<wire::SlotMove>::Reader in) {
  std::vector<SlotMove> out;
  for (const auto move : in)
    out.push_back({slots_of(move.getSlots()), move.getSource(), move.getTarget(), move.getKeys()});
  return out;
}

Relocation relocation_of(wire::Relocation::Reader in) {
  Relocation out{in.getGroup(), {}, {}, in.getBytes()};
  for (const std::uint64_t node : in.getFrom()) out.from.push_back(node);
  for (const std::uint64_t node : in.getTo()) out.to.push_back(node);
  return out;
}

capnp::Text::Reader as_text(const std::string& text) {
  return {text.c_str(), text.size()};
}

std::vector<Slots> slot_list_of(capnp::List<wire::SlotRange>::Reader ranges) {
  std::vector<Slots> all;
  for (const auto slots : ranges) all.push_back({slots.getFirst(), slots.getLast()});
  return all;
}

std::vector<std::uint64_t> id_list_of(capnp::List<std::uint64_t>::Reader ids) {
  std::vector<std::uint64_t> all;
  for (const std::uint64_t id : ids) all.push_back(id);
  return all;
}

LostSlots lost_slots_of(wire::LostSlots::Reader lost) {
  return {id_list_of(lost.getGroups()), slot_list_of(lost.getSlots()),
          slot_list_of(lost.getLocked())};
}

GroupRecovery recovery_of(wire::GroupRecovery::Reader told) {
  const auto move = told.getMove();
  const SlotMove moving{
      {move.getSlots().getFirst(), move.getSlots().getLast()}, move.getSource(), move.getTarget()};
  return {told.getEpoch(),
          told.getFounder(),
          slot_list_of(told.getSlots()),
          told.getDone(),
          told.getAlready(),
          told.getCopyIndex(),
          slot_list_of(told.getLocked()),
          id_list_of(told.getUnasked()),
          told.hasMove() ? std::optional(moving) : std::nullopt};
}

}  // namespace

std::string to_hex(const ClusterId& id) {
  return synchrodb::to_hex(std::string_view(reinterpret_cast<const char*>(id.data()), id.size()));
}

Client::Client(kj::Own<kj::AsyncIoStream> stream)
    : stream_(kj::mv(stream)), connection_(*stream_), node_(nullptr) {}

kj::Promise<kj::Own<Client>> Client::connect(Dialer& dialer, const Destination& destination,
                                             const std::string& password, const std::string& user) {
  return dialer.connect(destination).then([password, user](kj::Own<kj::AsyncIoStream> stream) {
    auto client = kj::heap<Client>(kj::mv(stream));
    auto done = client->authenticate(password, user);
    return done.then([client = kj::mv(client)]() mutable { return kj::mv(client); });
  });
}

kj::Promise<void> Client::authenticate(const std::string& password, const std::string& user) {
  auto request = connection_.bootstrap().castAs<wire::Node>().administrationRequest();
  request.setPassword({reinterpret_cast<const kj::byte*>(password.data()), password.size()});
  request.setUser({reinterpret_cast<const kj::byte*>(user.data()), user.size()});
  return request.send().then([this](auto&& response) { node_ = response.getAdministration(); });
}

kj::Promise<NodeStatus> Client::status() {
  return node_.statusRequest().send().then(
      [](auto&& response) { return node_of(response.getStatus()); });
}

kj::Promise<std::vector<Member>> Client::members() {
  return node_.membersRequest().send().then([](auto&& response) {
    std::vector<Member> all;
    for (const auto member : response.getMembers()) all.push_back(member_of(member));
    return all;
  });
}

kj::Promise<bool> Client::add(std::uint64_t node, const std::string& rpc, bool learner,
                              kj::Duration patience) {
  auto request = node_.addRequest();
  request.setNode(node);
  request.setRpc(as_text(rpc));
  request.setLearner(learner);
  const std::int64_t milliseconds = patience / kj::MILLISECONDS;
  request.setPatienceMs(static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(milliseconds, 1, std::numeric_limits<std::uint32_t>::max())));
  return request.send().then([](auto&& response) { return response.getAlready(); });
}

kj::Promise<void> Client::remove(std::uint64_t node) {
  auto request = node_.removeRequest();
  request.setNode(node);
  return request.send().ignoreResult();
}

kj::Promise<std::uint64_t> Client::transfer_leader(std::uint64_t target) {
  auto request = node_.transferLeaderRequest();
  request.setTarget(target);
  return request.send().then([](auto&& response) { return response.getLeader(); });
}

kj::Promise<TakenSnapshot> Client::take_snapshot() {
  return node_.takeSnapshotRequest().send().then([](auto&& response) {
    return TakenSnapshot{response.getIndex(), response.getStale()};
  });
}

kj::Promise<SnapshotPiece> Client::read_snapshot(std::uint64_t index, std::uint64_t offset) {
  return read_snapshot(index, offset, false);
}

kj::Promise<SnapshotPiece> Client::read_snapshot(std::uint64_t index, std::uint64_t offset,
                                                 bool skip_lost) {
  auto request = node_.readSnapshotRequest();
  request.setSkipLost(skip_lost);
  request.setIndex(index);
  request.setOffset(offset);
  return request.send().then([](auto&& response) {
    const capnp::Data::Reader piece = response.getPiece();
    return SnapshotPiece{response.getIndex(), response.getTotal(),
                         std::string(reinterpret_cast<const char*>(piece.begin()), piece.size()),
                         lost_slots_of(response.getLost())};
  });
}

kj::Promise<Shards> Client::shards() {
  return node_.shardsRequest().send().then(
      [](auto&& response) { return shards_of(response.getShards()); });
}

kj::Promise<std::vector<SlotMove>> Client::plan_shards(const ShardWish& wish) {
  auto request = node_.planShardsRequest();
  request.setGroups(wish.groups);
  request.setRebalance(wish.rebalance);
  request.setDryRun(wish.dry_run);
  auto moves = request.initMoves(static_cast<unsigned>(wish.moves.size()));
  for (unsigned i = 0; i < moves.size(); ++i) {
    moves[i].getSlots().setFirst(wish.moves[i].slots.first);
    moves[i].getSlots().setLast(wish.moves[i].slots.last);
    moves[i].setTarget(wish.moves[i].target);
  }
  return request.send().then([](auto&& response) { return slot_moves_of(response.getMoves()); });
}

kj::Promise<PlacementChange> Client::place(const PlacementWish& wish) {
  auto request = node_.placeRequest();
  request.setDryRun(wish.dry_run);
  auto out = request.initWish();
  out.setSetsCopies(wish.copies.has_value());
  out.setCopies(wish.copies.value_or(0));
  out.setMergeInto(wish.merge_into);
  out.setDrain(wish.drain);
  out.setUndrain(wish.undrain);
  out.setNewcomer(wish.newcomer);
  return request.send().then([](auto&& response) {
    PlacementChange change{{}, slot_moves_of(response.getMoves())};
    for (const auto one : response.getRelocations())
      change.relocations.push_back(relocation_of(one));
    return change;
  });
}

kj::Promise<GroupRecovery> Client::recover_group(const RecoveryRequest& request) {
  auto call = node_.recoverGroupRequest();
  call.setGroup(request.group);
  call.setStopped(kj::arrayPtr(request.stopped.data(), request.stopped.size()));
  call.setEmpty(request.empty);
  call.setAcceptDataLoss(request.accept_data_loss);
  call.setDryRun(request.dry_run);
  return call.send().then([](auto&& response) { return recovery_of(response.getRecovery()); });
}

kj::Promise<LostSlots> Client::lost_slots() {
  return node_.lostSlotsRequest().send().then(
      [](auto&& response) { return lost_slots_of(response.getLost()); });
}

kj::Promise<void> Client::cancel_moves() {
  return node_.cancelMovesRequest().send().ignoreResult();
}

kj::Promise<Assessment> Client::health() {
  return node_.healthRequest().send().then(
      [](auto&& response) { return read_assessment(response.getAssessment()); });
}

kj::Promise<Assessment> Client::can_stop(const std::vector<std::uint64_t>& nodes,
                                         const std::string& zone) {
  auto request = node_.canStopRequest();
  if (nodes.size() == 1 && zone.empty()) request.setNode(nodes.front());
  request.setNodes(kj::arrayPtr(nodes.data(), nodes.size()));
  request.setZone(zone);
  return request.send().then(
      [](auto&& response) { return read_assessment(response.getAssessment()); });
}

kj::Promise<Comparison> Client::verify(std::uint64_t group) {
  auto request = node_.verifyRequest();
  request.setGroup(group);
  return request.send().then(
      [](auto&& response) { return read_comparison(response.getComparison()); });
}

kj::Promise<std::string> Client::metrics() {
  return node_.metricsRequest().send().then(
      [](auto&& response) { return text_of(response.getText()); });
}

kj::Promise<void> Client::set_log_level(const std::string& level) {
  auto request = node_.setLogLevelRequest();
  request.setLevel(as_text(level));
  return request.send().ignoreResult();
}

kj::Promise<void> Client::set_link(std::uint64_t peer, const LinkFault& fault) {
  auto request = node_.setLinkRequest();
  request.setPeer(peer);
  auto out = request.initFault();
  out.setDrop(fault.drop);
  out.setDelayMs(fault.delay_ms);
  out.setLossPpm(fault.loss_ppm);
  return request.send().ignoreResult();
}

kj::Promise<void> Client::set_clock_offset(std::int64_t wall_ns) {
  auto request = node_.setClockOffsetRequest();
  request.setWallNs(wall_ns);
  return request.send().ignoreResult();
}

kj::Promise<void> Client::set_disk(const DiskFault& fault) {
  auto request = node_.setDiskRequest();
  auto out = request.initFault();
  out.setSyncDelayMs(fault.sync_delay_ms);
  out.setFull(fault.full);
  out.setFailSyncs(fault.fail_syncs);
  out.setLie(fault.lie);
  return request.send().ignoreResult();
}

kj::Promise<void> Client::lose_power() {
  return node_.losePowerRequest().send().ignoreResult().catch_([](kj::Exception&& exception) {
    if (exception.getType() != kj::Exception::Type::DISCONNECTED) {
      kj::throwFatalException(kj::mv(exception));
    }
  });
}

}  // namespace synchrodb::net::administration
