// How a replica's requests wait for slots that a transaction over groups has locked.
#include <algorithm>
#include <utility>

#include "engine/placement/shard_state.h"
#include "engine/replica/replica.h"

namespace synchrodb {

// Those that wait for one slot must not crowd out the requests for all others.
bool Replica::has_room_to_await_unlock() const {
  return lock_queue_.size() + locked_reads_.size() < options_.max_pending_requests / 2;
}

// True: it has taken `asked`.
bool Replica::write_awaits_unlock(const Now& now, Asked& asked) {
  if (lock_queue_.idle() || !has_room_to_await_unlock()) return false;
  SlotUse use = slot_use_of(asked.request.payload, state_machine_.shards());
  if (!lock_queue_.must_wait(now.mono, use)) return false;
  if (env_.buggify.buggify("replica.skips-lock-queue")) return false;
  const std::optional<RequestName> name = name_of(asked.request.payload);
  if (name && writes_.find(*name)) return false;  // its first copy is ahead of the lock
  env_.observer.on_mark("a write waited for a lock");
  const std::unique_ptr<Responder> superseded = lock_queue_.push(
      now.mono, {std::move(asked.request), std::move(asked.responder), name, std::move(use)});
  if (superseded) superseded->reply(ClientReply{});
  return true;
}

void Replica::take_lock_queue(const Now& now) {
  if (lock_queue_.idle()) return;
  if (protocol_->status().role != Role::kLeader) lock_queue_.forget_locks();
  while (lock_queue_.has_work() || lock_queue_.deadline() <= now.mono) {
    for (LockQueue::Write& write : lock_queue_.take_due(now.mono)) {
      // The lock of a client that is gone would stay until it is resolved.
      if (write.use.kind == SlotUse::Kind::kLock && !write.responder->wanted()) {
        write.responder->reply(ClientReply{});
      } else {
        propose_or_queue(now, {std::move(write.request), std::move(write.responder)});
      }
    }
  }
}

// Of a read that was refused as busy. True: it has taken `waiting`.
bool Replica::read_awaits_unlock(PendingReads::Waiting& waiting) {
  const ShardState& shards = state_machine_.shards();
  const std::vector<std::uint16_t> slots = slot_use_of(waiting.read.request, shards).slots;
  const auto locked =
      std::ranges::find_if(slots, [&](auto slot) { return shards.transactions.locks(slot); });
  // Only with one slot is it sure to get its turn.
  if (slots.size() != 1) lock_queue_.on_refused(env_.clock.now(), std::nullopt);
  if (locked == slots.end() || !has_room_to_await_unlock()) return false;
  env_.observer.on_mark("a read waited for a lock");
  locked_reads_.add(env_.clock.now(), *locked, std::move(waiting));
  return true;
}

void Replica::serve_unlocked_reads() {
  for (auto& waiting : locked_reads_.take_unlocked(state_machine_.shards().transactions)) {
    serve_read(std::move(waiting));
  }
}

void Replica::refuse_overdue_reads(const Now& now) {
  for (auto& waiting : locked_reads_.take_overdue(now.mono)) {
    respond(*waiting.read.responder, Refusal{}.reply());
  }
}

}  // namespace synchrodb
