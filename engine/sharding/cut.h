// A consistent cut: a snapshot of each group, all of one moment. It is the backup of a cluster of
// several groups.
//
//   cut = "SDGS" groups:8 length:8* snapshot*        little-endian; each snapshot has its seal
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/replica/snapshots/snapshot_intake.h"
#include "engine/sharding/shard_host.h"

namespace synchrodb {

// Locks all groups, as FLUSHALL does, until this node, or the leader of a group that it lacks, has
// begun a snapshot of each, and returns once those are durable. Parks. The reader's meta is that of
// the meta group. kUnavailable: a group has no leader, or this node cannot keep up.
//
// An empty state stands in for a group without slots and leader, and for each of `lost->groups`.
// The rest of `*lost` is filled in as of the cut.
Result<std::unique_ptr<SnapshotReader>> take_cut(Env& env, ShardHost& host,
                                                 LostSlots* lost = nullptr);
// The same from the memory of a sole voter whose writer has halted. It can lock nothing, and need
// not: no group commits any more, so together they are what a restart would have found.
Result<std::unique_ptr<SnapshotReader>> take_cut_of_halted_node(Env& env, ShardHost& host);

// Whether these first bytes of a backup are those of a cut, and not of one group's snapshot.
bool begins_cut(std::string_view bytes);

// A cut that arrives in pieces. Hostile input is safe.
class CutIntake {
 public:
  using Take = std::function<Result<>(StateMachine)>;

  CutIntake() = default;
  // Passes each group on as soon as it is whole, so that only one is in memory.
  explicit CutIntake(Take take) : take_(std::move(take)) {}

  void add(std::string_view bytes);
  // All bytes are there. kCorrupt says what is wrong; other errors are those of `take`.
  Result<> end() const;
  // The same without `take`: the groups as one (merge_groups).
  Result<StateMachine> finish();
  // Once the first group is whole.
  std::size_t groups() const { return lengths_.size(); }

 private:
  // Returns what is behind it.
  std::string_view add_to_head(std::string_view bytes);

  void end_group(SnapshotIntake intake);

  Take take_;
  std::string head_;
  std::vector<std::uint64_t> lengths_;    // empty until the head is whole
  std::size_t ended_ = 0;                 // so many groups
  std::optional<SnapshotIntake> intake_;  // of the next
  std::vector<StateMachine> states_;
  Result<> taken_;
  bool malformed_ = false;
};

}  // namespace synchrodb
