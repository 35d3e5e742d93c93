// One group's share of a consistent cut (cut.h), at a node that holds the group.
#pragma once

#include <memory>

#include "engine/sharding/shard_host.h"

namespace synchrodb {

// The steps come in this order, and park. Their errors say what they have waited for in vain.
class CutPart {
 public:
  virtual ~CutPart() = default;

  // Before the lock, since they may take long: until the group has applied `index`, and until it
  // has ended the snapshot that it is making.
  virtual Result<> catch_up(Index index, Instant deadline) = 0;
  virtual Result<> await_snapshot() = 0;
  // Under the lock, after another catch_up(): begins a snapshot of a state that has the lock.
  virtual Result<> begin_snapshot(const TransactionId& lock, Instant deadline) = 0;
  virtual Result<std::unique_ptr<SnapshotReader>> open_snapshot() = 0;
};

Error cut_failure(GroupId group, const char* what);

class LocalCutPart final : public CutPart {
 public:
  // Both references outlive this.
  LocalCutPart(Env& env, Replica& replica);
  ~LocalCutPart() override { release(); }
  LocalCutPart(const LocalCutPart&) = delete;
  LocalCutPart& operator=(const LocalCutPart&) = delete;

  Result<> catch_up(Index index, Instant deadline) override;
  Result<> await_snapshot() override;
  Result<> begin_snapshot(const TransactionId& lock, Instant deadline) override;
  Result<std::unique_ptr<SnapshotReader>> open_snapshot() override;

  // Whether await_snapshot() or open_snapshot() would wait.
  bool is_busy() const;
  // Lets the group make its usual snapshots again.
  void release();

 private:
  Error failure(const char* symptom) const;
  void pause() const;
  bool start_snapshot(Instant deadline);

  Env& env_;
  Replica& replica_;
  bool holding_ = true;
  // A snapshot at any of these indexes shows the group at the moment of the cut.
  Index first_;
  Index last_;  // 0: none was begun
};

}  // namespace synchrodb
