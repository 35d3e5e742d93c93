// Sends the pieces of snapshots that consensus asks for. They are read in a fiber of its own, so
// that a slow disk holds up no heartbeat.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "consensus/protocol.h"
#include "engine/env/env.h"
#include "engine/storage/storage.h"

namespace synchrodb {

class SnapshotSender {
 public:
  // References outlive this. `on_unreadable`: the snapshot of this index cannot be read, or with
  // index 0 the current one cannot be opened; must not park.
  SnapshotSender(Env& env, GroupId group, Storage& storage,
                 std::function<void(Index)> on_unreadable);

  // Never parks.
  void send(const SnapshotSend& send);
  // Closes the files of transfers that are over.
  void forget_finished(const Protocol& protocol);

 private:
  void send_all();
  Result<> send_piece(const SnapshotSend& send, SnapshotReader& reader);
  Result<std::shared_ptr<SnapshotReader>> reader_for(const SnapshotSend& send);

  Env& env_;
  GroupId group_;
  Storage& storage_;
  std::function<void(Index)> on_unreadable_;
  std::deque<SnapshotSend> sends_;
  bool sending_ = false;  // a fiber is at it
  // By receiver. An open file stays readable when a newer snapshot replaces it.
  std::map<NodeId, std::shared_ptr<SnapshotReader>> readers_;
};

}  // namespace synchrodb
