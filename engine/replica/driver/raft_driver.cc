#include "engine/replica/driver/raft_driver.h"

#include <algorithm>
#include <variant>

#include "consensus/defects.h"
#include "engine/env/knob.h"
#include "engine/placement/slot_map.h"
#include "engine/replica/driver/log_totals.h"
#include "engine/replica/driver/successor.h"

namespace synchrodb {
namespace {

// Behind a disk that hangs, each heartbeat may add one. Any message may be lost, and later
// acknowledgements include the earlier ones.
const SizeKnob kMaxGated{"gated-messages", 4096, 1};
const TimeKnob kStalledAfter{"disk-stalled-ms", seconds(2), milliseconds(20)};
const TimeKnob kBetweenHandovers{"stalled-handover-pause-ms", seconds(3), milliseconds(50)};
// A leader that still wants to send a copy offers it again well within this time.
constexpr Duration kRefusalLasts = seconds(10);

// A reply asks for the next piece: gated until `batch` is written, it slows the sender to the pace
// of the disk.
void gate_snapshot_replies(Effects& effects, IoId batch) {
  std::erase_if(effects.send, [&](const OutgoingMessage& out) {
    if (!std::holds_alternative<SnapshotReply>(out.message)) return false;
    effects.gated.push_back({batch, out.to, out.message});
    return true;
  });
}

}  // namespace

RaftDriver::RaftDriver(Env& env, GroupId group, Protocol& protocol, Writer& writer,
                       SnapshotTransfers& snapshots, const MessageClock& clock)
    : env_(env),
      group_(group),
      protocol_(protocol),
      writer_(writer),
      snapshots_(snapshots),
      clock_(clock) {}

void RaftDriver::hear(NodeId from) {
  if (!std::ranges::contains(heard_, from)) heard_.push_back(from);
}

void RaftDriver::take_written(const Now& now) {
  if (written_ <= reported_) return;
  reported_ = written_;
  protocol_.on_durable(now, reported_);
  report_durable();
  for (; !gated_.empty() && gated_.front().after <= written_; gated_.pop_front()) {
    send(gated_.front().to, std::move(gated_.front().message));
  }
}

void RaftDriver::report_durable() {
  const ProtocolStatus status = protocol_.status();
  env_.observer.on_durable(group_, status.durable, status.durable_term);
}

void RaftDriver::take_messages(const Now& now) {
  for (const NodeId from : heard_) protocol_.on_sign_of_life(now, from);
  heard_.clear();
  stepping_.swap(inbox_);
  for (auto& [from, message] : stepping_) {
    if (must_drop(now, message) || refuse_without_room(now, message)) continue;
    protocol_.step(now, from, std::move(message));
  }
  stepping_.clear();
  // After the messages, whose last heartbeat would undo the hint.
  if (unreachable_) protocol_.on_unreachable(now, std::exchange(unreachable_, {}), group_.value);
}

// The sender repeats such a message. A piece would overwrite the file that is being loaded, or pile
// up in memory; and a campaign needs the disk.
bool RaftDriver::must_drop(const Now& now, const Message& message) const {
  if (std::holds_alternative<TimeoutNow>(message)) return disk_is_stalled(now);
  return std::holds_alternative<SnapshotChunk>(message) &&
         (snapshots_.must_load() || disk_is_stalled(now));
}

// The free space that it takes to begin a snapshot, or to go on with a new copy that arrives as a
// log; 0 for other messages. Every node needs the first group, whether or not it votes there.
std::uint64_t RaftDriver::room_to_take(const Message& message) const {
  const FreeSpace& space = writer_.free_space();
  const auto is_new_copy = [this] {
    return group_ != kMetaGroup && !protocol_.configuration().is_voter(env_.self);
  };
  if (const auto* append = std::get_if<AppendRequest>(&message)) {
    const bool behind =
        !append->entries.empty() && append->entries.back()->index() < append->commit;
    return behind && is_new_copy() ? space.left_by_new_copy() : 0;
  }
  const auto* chunk = std::get_if<SnapshotChunk>(&message);
  if (chunk == nullptr || chunk->offset > 0 || chunk->meta.index <= protocol_.status().commit)
    return 0;
  // It takes the place of what has arrived before. Its size comes from the network.
  const std::uint64_t growth = chunk->total - std::min(snapshots_.received(), chunk->total);
  return std::min(growth, space.free_bytes()) +
         (is_new_copy() ? space.left_by_new_copy() : space.left_by_snapshot());
}

// The leader repeats such a message, so the copy goes on once there is room.
bool RaftDriver::refuse_without_room(const Now& now, const Message& message) {
  const std::uint64_t needed = writer_.free_space().last() ? room_to_take(message) : 0;
  if (needed == 0 || defect(Defect::kCopyFillsDisk)) return false;
  const bool refuses = needed > writer_.free_space().free_bytes();
  refuses_copy_until_ = refuses ? now.mono + kRefusalLasts : now.mono;
  return refuses;
}

void RaftDriver::time_out_if_due(const Now& now) {
  if (now.mono >= deadline_) protocol_.timeout(now);
}

bool RaftDriver::disk_is_stalled(const Now& now) const {
  return writer_.busy_for(now.mono) > kStalledAfter;
}

// Until the others commit without this disk, theirs may be stalled too. But the group may also be
// idle, or wait for a snapshot from this disk. Writes wait while a transfer is tried, so there is a
// pause between two attempts.
void RaftDriver::hand_over_if_stalled(const Now& now) {
  if (!disk_is_stalled(now) || now.mono < next_handover_) return;
  const ProtocolStatus status = protocol_.status();
  if (status.commit <= status.durable && writer_.busy_for(now.mono) <= kHungDiskAfter) return;
  const NodeId successor = others_could_elect(protocol_) ? best_successor(protocol_) : NodeId{};
  if (!successor || defect(Defect::kStalledLeaderStays)) return;
  env_.observer.on_mark("a leader with a stalled disk handed over");
  protocol_.transfer(now, successor);
  next_handover_ = now.mono + kBetweenHandovers;
}

Effects& RaftDriver::drain(const Now& now) {
  protocol_.drain(now, effects_);
  deadline_ = effects_.deadline;
  for (const TraceEvent& event : effects_.trace) env_.observer.on_trace(group_, event);
  if (effects_.append) submit(std::move(*effects_.append));
  send_or_gate();
  for (const SnapshotSend& snapshot : effects_.snapshots) snapshots_.send(snapshot);
  if (effects_.restore) snapshots_.on_installed(*effects_.restore);
  return effects_;
}

bool RaftDriver::has_handed_on() const {
  return effects_.append || !effects_.send.empty() || !effects_.gated.empty();
}

void RaftDriver::submit(AppendBatch&& batch) {
  if (batch.piece) {
    snapshots_.receive(*batch.piece);
    if (writer_.pieces_pile_up()) piled_up_ = batch.id;
  }
  if (!batch.entries.empty()) env_.observer.on_appended(group_, batch.entries);
  if (batch.install) snapshots_.install(*batch.install);
  writer_.submit(group_, std::move(batch));
}

void RaftDriver::send_or_gate() {
  if (piled_up_ > written_) gate_snapshot_replies(effects_, piled_up_);
  for (OutgoingMessage& out : effects_.send) send(out.to, std::move(out.message));
  for (GatedMessage& gated : effects_.gated) {
    if (gated.after <= written_) {
      send(gated.to, std::move(gated.message));
    } else {
      gated_.push_back(std::move(gated));
    }
  }
  while (gated_.size() > kMaxGated) gated_.pop_front();
}

void RaftDriver::send(NodeId to, Message message) {
  // The snapshots of all groups travel over one connection, and heartbeats behind them.
  if (auto* reply = std::get_if<SnapshotReply>(&message)) {
    reply->window = std::max(share_of_one_group(reply->window, writer_.log_totals().groups),
                             reply->window / 16);
  }
  const WallTime time = clock_.time_for(message);
  env_.transport.send(PeerMessage{group_, env_.self, to, std::move(message), time});
}

}  // namespace synchrodb
