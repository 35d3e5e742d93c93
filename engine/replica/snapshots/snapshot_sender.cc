#include "engine/replica/snapshots/snapshot_sender.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace synchrodb {

SnapshotSender::SnapshotSender(Env& env, GroupId group, Storage& storage,
                               std::function<void(Index)> on_unreadable)
    : env_(env), group_(group), storage_(storage), on_unreadable_(std::move(on_unreadable)) {}

void SnapshotSender::send(const SnapshotSend& send) {
  // Consensus has gone back: what still waits for a slow disk from there on will be asked for
  // again.
  std::erase_if(sends_, [&send](const SnapshotSend& waiting) {
    return waiting.to == send.to && (waiting.index != send.index || waiting.offset >= send.offset);
  });
  sends_.push_back(send);
  if (std::exchange(sending_, true)) return;
  env_.fibers.spawn("snapshot-send", [this] { send_all(); });
}

void SnapshotSender::forget_finished(const Protocol& protocol) {
  if (readers_.empty()) return;
  const std::vector<PeerStatus> peers = protocol.peers();
  std::erase_if(readers_, [&peers](const auto& reader) {
    const auto peer = std::ranges::find(peers, reader.first, &PeerStatus::node);
    return peer == peers.end() || !peer->awaits_snapshot;
  });
}

void SnapshotSender::send_all() {
  while (!sends_.empty()) {
    const SnapshotSend next = sends_.front();
    sends_.pop_front();
    const Result<std::shared_ptr<SnapshotReader>> reader = reader_for(next);
    if (reader && send_piece(next, *reader.value())) continue;
    readers_.erase(next.to);
    on_unreadable_(reader ? reader.value()->meta().index : Index{});
  }
  sending_ = false;
}

Result<std::shared_ptr<SnapshotReader>> SnapshotSender::reader_for(const SnapshotSend& send) {
  const auto open = readers_.find(send.to);
  if (open != readers_.end() && open->second->meta().index >= send.index) return open->second;
  if (env_.buggify.buggify("snapshot.unreadable")) return Error{ErrorCode::kIo, "buggify"};
  Result<std::unique_ptr<SnapshotReader>> opened = storage_.open_snapshot(group_);
  if (!opened) return opened.error();
  return readers_[send.to] = std::move(opened).value();
}

Result<> SnapshotSender::send_piece(const SnapshotSend& send, SnapshotReader& reader) {
  // If only a newer one could be opened, consensus learns of that from the receiver's reply.
  const std::uint64_t offset = send.index == reader.meta().index ? send.offset : 0;
  if (offset >= reader.size()) return {};
  Result<std::string> bytes = reader.read(offset, send.max_bytes);
  if (!bytes) return bytes.error();
  SnapshotChunk chunk;
  chunk.term = send.term;
  chunk.meta = reader.meta();
  chunk.offset = offset;
  chunk.total = reader.size();
  chunk.data = std::make_shared<const std::string>(std::move(bytes).value());
  chunk.round = send.round;
  env_.transport.send(PeerMessage{group_, env_.self, send.to, std::move(chunk)});
  return {};
}

}  // namespace synchrodb
