// Connects one group's consensus protocol to the disk and the network, as etcd's raftNode does.
//
// Entries are opaque bytes here. What is committed, and which reads are confirmed, goes to the
// caller of drain().
#pragma once

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "consensus/protocol.h"
#include "engine/env/env.h"
#include "engine/replica/driver/writer.h"

namespace synchrodb {

// The driver's view of the snapshots that a replica sends and receives. No call parks.
class SnapshotTransfers {
 public:
  virtual ~SnapshotTransfers() = default;
  virtual void send(const SnapshotSend& send) = 0;
  // A piece has come in; it is on its way to the writer as well.
  virtual void receive(const SnapshotPiece& piece) = 0;
  // Of the snapshot that is on its way to this node, in bytes.
  virtual std::uint64_t received() const = 0;
  // A whole snapshot is staged, and must be loaded before another piece is taken.
  virtual bool must_load() const = 0;
  // The snapshot loaded last is being installed.
  virtual void install(const SnapshotMeta& meta) = 0;
  // The installation of this one is durable.
  virtual void on_installed(const SnapshotMeta& meta) = 0;
};

// Supplies the time that each message to another node carries.
class MessageClock {
 public:
  virtual ~MessageClock() = default;
  virtual WallTime time_for(const Message& message) const = 0;
};

// No call parks.
class RaftDriver {
 public:
  // All references outlive the driver.
  RaftDriver(Env& env, GroupId group, Protocol& protocol, Writer& writer,
             SnapshotTransfers& snapshots, const MessageClock& clock);

  // ---- Input, from any fiber. It waits for the next turn.

  void receive(NodeId from, Message message) { inbox_.emplace_back(from, std::move(message)); }
  // See Protocol::on_sign_of_life.
  void hear(NodeId from);
  // See Protocol::on_unreachable.
  void on_unreachable(NodeId leader) { unreachable_ = leader; }
  // The writer has made everything up to `last` durable.
  void on_written(IoId last) { written_ = last; }

  // ---- A turn, in this order.

  // Tells the protocol what has become durable, and sends the messages that waited for it.
  void take_written(const Now& now);
  void take_messages(const Now& now);
  void time_out_if_due(const Now& now);
  // Transfers leadership if this node's disk hangs.
  void hand_over_if_stalled(const Now& now);
  // Submits what must be written and sends what may be sent. The lanes `apply` and `reads` of the
  // result are the caller's, until the next call.
  Effects& drain(const Now& now);

  // Whether the last drain() left work to the writer or the transport.
  bool has_handed_on() const;
  // When the protocol times out, as of the last drain().
  Instant deadline() const { return deadline_; }
  // Tells the observer how much of the log is durable.
  void report_durable();
  // Whether a copy of the group has lately been turned away, because the disk has no room for it.
  bool refuses_copy(Instant now) const { return now < refuses_copy_until_; }

 private:
  bool disk_is_stalled(const Now& now) const;
  bool must_drop(const Now& now, const Message& message) const;
  std::uint64_t room_to_take(const Message& message) const;
  bool refuse_without_room(const Now& now, const Message& message);
  void submit(AppendBatch&& batch);
  void send_or_gate();
  void send(NodeId to, Message message);

  Env& env_;
  GroupId group_;
  Protocol& protocol_;
  Writer& writer_;
  SnapshotTransfers& snapshots_;
  const MessageClock& clock_;

  std::vector<std::pair<NodeId, Message>> inbox_;
  std::vector<std::pair<NodeId, Message>> stepping_;
  std::vector<NodeId> heard_;
  NodeId unreachable_;

  Effects effects_;
  Instant deadline_ = kNever;
  std::deque<GatedMessage> gated_;
  IoId written_;
  IoId reported_;
  IoId piled_up_;  // the last batch with a piece of a snapshot that found many others waiting
  Instant next_handover_;
  Instant refuses_copy_until_{INT64_MIN};
};

}  // namespace synchrodb
