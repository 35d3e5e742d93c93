// Answers clients between the turns of another client's long command, as far as speculative
// execution (engine/state/speculative_executor.h) knows their replies.
//
// Linearizability is untouched: a write is answered only once it is committed, and a read only from
// a committed state at or past its read index.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "engine/env/observer.h"
#include "engine/replica/apply/apply_queue.h"
#include "engine/replica/clients/waiting_clients.h"
#include "engine/state/speculative_executor.h"

namespace synchrodb {

class EarlyReplies {
 public:
  // All references outlive this.
  EarlyReplies(GroupId group, Observer& observer, const StateMachine& state,
               const ApplyQueue& queue, WaitingClients& clients);

  // In each pause of the state machine; `term` is of the entry that it has begun last. Never parks.
  void serve(Term term, WallTime now);
  // Before the state machine begins an entry or is restored, and when it is done.
  void reset() {
    paused_ = false;
    speculation_.reset();
  }
  // The replica was dropped.
  void forget() {
    shown_ = published_ = {};
    unconfirmed_.clear();
  }
  // Whether the entry was answered early, so that confirm() needs its whole reply.
  bool has_answered(Index index) const { return unconfirmed_.contains(index); }
  // Of every applied entry. Asserts that an early reply was the same.
  void confirm(Index index, const Reply& reply);

  // Null unless serve() has needed one since reset().
  const SpeculativeExecutor* speculation() const { return speculation_ ? &*speculation_ : nullptr; }
  // The newest state that any client has been shown early.
  Index shown() const { return shown_; }
  // The last entry with messages that was answered early.
  Index published() const { return published_; }

 private:
  void serve_write(const Entry& entry);
  void serve_reads(WallTime now);
  void send(Responder& responder, Reply reply);

  GroupId group_;
  Observer& observer_;
  const StateMachine& state_;
  const ApplyQueue& queue_;
  WaitingClients& clients_;

  bool paused_ = false;  // before, since reset()
  std::optional<SpeculativeExecutor> speculation_;
  Term term_;  // at the speculative executor's index
  Index shown_;
  Index published_;
  std::map<Index, std::uint64_t> unconfirmed_;  // hashes of replies
};

}  // namespace synchrodb
