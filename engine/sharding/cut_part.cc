#include "engine/sharding/cut_part.h"

#include <string>
#include <utility>

namespace synchrodb {

Error cut_failure(GroupId group, const char* what) {
  return {ErrorCode::kUnavailable, "group " + std::to_string(group.value) + " " + what};
}

// A busy group would otherwise make one snapshot after the other, and replace that of the cut
// before it is opened. Writes that the lock refuses count towards the next one, too.
LocalCutPart::LocalCutPart(Env& env, Replica& replica) : env_(env), replica_(replica) {
  replica_.hold_snapshots();
}

void LocalCutPart::release() {
  if (std::exchange(holding_, false)) replica_.release_snapshots();
}

// Names the cause instead of `symptom`, if the disk is full.
Error LocalCutPart::failure(const char* symptom) const {
  if (!replica_.snapshot_failed()) return cut_failure(replica_.group(), symptom);
  const std::string cause =
      "has no room for a snapshot on the disk of node " + std::to_string(env_.self.value);
  return cut_failure(replica_.group(), cause.c_str());
}

void LocalCutPart::pause() const {
  sleep_until(env_.fibers, env_.clock.now() + milliseconds(1));
}

Result<> LocalCutPart::catch_up(Index index, Instant deadline) {
  first_ = index;
  last_ = {};
  if (await_applied(env_, replica_, index, deadline - env_.clock.now())) return {};
  return cut_failure(replica_.group(), "is behind at this node");
}

bool LocalCutPart::is_busy() const {
  if (replica_.snapshot_failed()) return false;
  return replica_.snapshot_in_progress() && (!last_ || replica_.snapshot_index() < first_);
}

Result<> LocalCutPart::await_snapshot() {
  while (is_busy()) pause();
  return {};
}

// The state has all that was acknowledged when the last lock was taken. If it still has its own
// lock, then all were locked at that moment, and it has not changed since.
Result<> LocalCutPart::begin_snapshot(const TransactionId& lock, Instant deadline) {
  if (!start_snapshot(deadline)) return failure("began no snapshot");
  if (replica_.state_machine().shards().transactions.find_lock(lock) == nullptr)
    return cut_failure(replica_.group(), "was unlocked too early (see lock-patience-ms)");
  last_ = replica_.state_machine().applied();
  return {};
}

// One that is under way may be of an earlier moment.
bool LocalCutPart::start_snapshot(Instant deadline) {
  for (bool requested = false; env_.clock.now() < deadline; pause()) {
    const bool making = replica_.snapshot_in_progress();
    const bool begun = making ? requested : replica_.snapshot_index() >= first_;
    if (begun && !replica_.mid_command()) return true;
    if (requested && replica_.snapshot_failed()) break;
    if (!making && !std::exchange(requested, true)) replica_.request_snapshot();
  }
  return false;
}

Result<std::unique_ptr<SnapshotReader>> LocalCutPart::open_snapshot() {
  while (is_busy()) pause();
  Result<std::unique_ptr<SnapshotReader>> opened = replica_.open_snapshot();
  if (!opened) return replica_.snapshot_failed() ? failure("has no snapshot") : opened.error();
  const Index index = opened.value()->meta().index;
  if (index >= first_ && index <= last_) return opened;
  return failure("has not kept its snapshot");
}

}  // namespace synchrodb
