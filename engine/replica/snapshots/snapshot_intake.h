// A sealed snapshot that is read in pieces, and becomes a state machine on the way: neither its
// bytes nor the time to decode them gather anywhere.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "consensus/message.h"
#include "engine/replica/snapshots/snapshot_seal.h"
#include "engine/state/state_machine.h"
#include "engine/storage/storage.h"

namespace synchrodb {

class SnapshotIntake {
 public:
  SnapshotIntake() = default;  // of no snapshot
  // `total`: bytes of the whole, with the seal. `options`: of the state machine.
  SnapshotIntake(SnapshotMeta meta, std::uint64_t total, StateMachineOptions options = {});

  const SnapshotMeta& meta() const { return meta_; }
  std::uint64_t received() const { return check_.received(); }
  // The bytes after those received.
  void add(std::string_view bytes);
  // All bytes are there: whether they were what their seal says, and a state.
  Result<> finish();
  // After finish() was ok.
  std::uint32_t feature_level() const { return state_.feature_level(); }
  // After finish() was ok; or to be dismantled.
  StateMachine take_state() { return std::move(state_); }

 private:
  SnapshotMeta meta_;
  SealCheck check_;
  StateMachine state_;
  Result<> decoded_;
};

// The state in a snapshot on the disk. Parks; so may `between_pieces`.
Result<StateMachine> load_snapshot(
    SnapshotReader& reader, StateMachineOptions options,
    const std::function<void()>& between_pieces = [] {});

}  // namespace synchrodb
