// The requests of a replica that wait for the log, a lock or an element, and the replies that wait
// to be fetched. Admission adds to them, and the applier answers them.
#pragma once

#include <cstddef>

#include "consensus/protocol.h"
#include "engine/env/env.h"
#include "engine/replica/clients/blocked_clients.h"
#include "engine/replica/clients/held_replies.h"
#include "engine/replica/clients/lock_queue.h"
#include "engine/replica/clients/locked_reads.h"
#include "engine/replica/clients/pending.h"
#include "engine/state/state_machine.h"

namespace synchrodb {

class WaitingClients {
 public:
  // All references outlive this. `max_pending`: see AdmissionOptions::max_pending_requests.
  WaitingClients(Env& env, Protocol& protocol, const StateMachine& state, std::size_t max_pending)
      : blocked(protocol, state, writes, locked_writes),
        held(env.clock, env.random),
        env_(env),
        protocol_(protocol),
        state_(state),
        max_pending_(max_pending) {}

  // Blocked clients apart, which have a limit of their own.
  std::size_t size() const { return writes.size() + reads.size() + awaiting_unlock(); }
  std::size_t awaiting_unlock() const { return locked_writes.size() + locked_reads.size(); }
  // Those that wait for one slot must not crowd out the requests for all others.
  bool has_room_to_await_unlock() const { return awaiting_unlock() < max_pending_ / 2; }
  // The earliest deadline of any of them.
  Instant deadline() const;

  // The answer to a request that needs the leader, with the node to ask instead.
  ClientReply not_leader() const;

  PendingWrites writes;
  PendingReads reads;
  LockQueue locked_writes;
  LockedReads locked_reads;
  BlockedClients blocked;
  HeldReplies held;

 private:
  Env& env_;
  const Protocol& protocol_;
  const StateMachine& state_;
  std::size_t max_pending_;
};

}  // namespace synchrodb
