// The storage of one node: hard state, log and snapshots put together.
#pragma once

#include <map>
#include <span>
#include <utility>
#include <vector>

#include "engine/storage/batch_builder.h"
#include "engine/storage/group_recovery.h"
#include "engine/storage/hard_state_store.h"
#include "engine/storage/snapshot_store.h"
#include "engine/storage/storage.h"
#include "engine/storage/wal.h"

namespace synchrodb::storage {

class NodeStorage : public Storage {
 public:
  NodeStorage(Disk& disk, Buggify& buggify, Observer& observer, const StorageOptions& options)
      : disk_(disk),
        buggify_(buggify),
        observer_(observer),
        options_(options),
        space_(disk, options.segment_bytes),
        hard_states_(disk),
        snapshots_(disk, buggify, space_),
        wal_(disk, buggify, options),
        builder_([this] { let_others_run(); }) {}

  Result<std::map<GroupId, DurableState>> recover() override;
  Result<> write(const std::vector<GroupBatch>& batches,
                 std::vector<StagedSnapshot>& staged) override;
  FreeSpace& free_space() override { return space_; }
  Result<> confirm() override;
  bool needs_confirmation() const override { return !failed_ && needs_confirmation_; }
  std::vector<GroupId> begin_purge() override;
  bool can_purge() const override;
  Result<> purge() override;
  Result<> begin_snapshot(GroupId group, const SnapshotMeta& meta) override;
  Result<> extend_snapshot(GroupId group, std::string_view state) override;
  Result<> finish_snapshot(GroupId group) override;
  Result<> abandon_snapshot(GroupId group) override;
  Result<std::unique_ptr<SnapshotReader>> open_snapshot(GroupId group) override;
  Result<std::unique_ptr<SnapshotReader>> open_staged(GroupId group) override {
    return snapshots_.open_staged(group);
  }

 private:
  // Entries of `group` from `first` on are in the batch being built.
  struct Touched {
    GroupId group;
    Index first;
  };

  // Remembers a failure for good.
  Result<> keep(Result<> result);
  // The same, unless it is a lack of space, which has harmed only a snapshot that is not finished.
  Result<> keep_unless_no_space(Result<> result);
  Result<> refuse() const;

  // Gives up unfinished snapshots if the disk has less room than `bytes`. True: now it has as much.
  bool make_room(std::uint64_t bytes);
  // The same, and waits for others to free what is still lacking.
  void await_room(std::uint64_t bytes);
  // Begins the segment for the batch that has been built; a short one, if the disk is nearly full.
  Result<> rotate();
  // Of so many bytes that could be copied forward, those that the disk can well take.
  std::uint64_t copy_budget(std::uint64_t bytes) const;

  Result<std::map<GroupId, DurableState>> recover_all();
  // Fills `state`; true if the log on disk must be rewritten.
  bool recover_group(GroupId group, ReplayedGroup replayed,
                     const std::vector<SnapshotCandidate>& candidates, DurableState& state);
  // The log goes on in a segment of its own, which says where every group stands; `rewrite`: groups
  // whose log on disk differs from what was recovered, or all of them after damage.
  Result<> start_fresh_segment(const LogRecovery& log, std::vector<GroupId> rewrite);
  void encode_last_batch_again(const std::vector<Record>& records,
                               const std::vector<GroupId>& except, std::uint64_t segment);

  using Batches = std::span<const GroupBatch>;
  // With one sync of the log.
  Result<> write_together(Batches batches, std::vector<StagedSnapshot>& staged);
  Result<> write_hard_states(Batches batches);
  Result<> write_snapshots(Batches batches, std::vector<StagedSnapshot>& staged);
  void encode(const GroupBatch& batch);
  void encode_entry(GroupId group, GroupLog& log, const EntryRef& entry);
  Result<> commit();
  // Writes the batch as the first of a new segment, with the logs of `copies`, which are sorted.
  Result<> commit_to_new_segment(const std::vector<GroupId>& copies);
  bool pins_retired_segment(const GroupLog& log) const;
  bool is_purged_by_copy(const GroupLog& log) const;

  // Ends the first batch of a new segment: copies the logs of `copies`, says where all the others
  // stand, which faults are open, and where the log now begins; that is returned.
  std::uint64_t encode_epilogue(std::uint64_t segment, const std::vector<GroupId>& copies);
  // Adds the groups that pin the oldest segments, as long as `budget` bytes suffice; sorted,
  // unique.
  std::vector<GroupId> choose_copies(std::vector<GroupId> copies, std::uint64_t budget) const;
  void encode_whole_log(GroupId group, std::uint64_t segment);

  Disk& disk_;
  Buggify& buggify_;
  Observer& observer_;
  StorageOptions options_;
  FreeSpace space_;
  HardStateStore hard_states_;
  SnapshotStore snapshots_;
  Wal wal_;
  std::map<GroupId, GroupLog> groups_;
  BatchBuilder builder_;
  std::vector<Touched> touched_;
  std::optional<Error> failed_;
  bool recovered_ = false;
  bool needs_confirmation_ = false;
};

}  // namespace synchrodb::storage
