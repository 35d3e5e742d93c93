// Takes a replica's requests: which enter the log, which wait, and which are refused.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <vector>

#include "consensus/protocol.h"
#include "engine/env/env.h"
#include "engine/replica/admission/large_writes.h"
#include "engine/replica/admission/preconditions.h"
#include "engine/replica/admission/write_queue.h"
#include "engine/replica/apply/applier.h"
#include "engine/replica/clients/accepted_request.h"
#include "engine/replica/clients/waiting_clients.h"
#include "engine/replica/clock/stamps.h"
#include "engine/state/state_machine.h"

namespace synchrodb {

struct AdmissionOptions {
  // Requests accepted and not answered; more are refused.
  std::size_t max_pending_requests = 4096;
  // A write that its session asks for again while its entry is under way waits for that entry.
  // Otherwise it becomes another entry, which is applied without effect: where commits are slow,
  // each repetition makes them slower. A write in parts always waits.
  bool repeated_writes_wait = false;
  // A larger request enters the log in parts of this size: what others write then waits for a few
  // of those rather than for all of it.
  std::size_t part_bytes = std::size_t{128} << 10;
};

// No call parks.
class Admission {
 public:
  // All references outlive this. `feature_level`: the highest that this node knows.
  Admission(Env& env, const AdmissionOptions& options, Protocol& protocol,
            const StateMachine& state, WaitingClients& clients, Stamps& stamps,
            const Applier& applier, const Evictor& evictor, std::uint32_t feature_level);

  // From any fiber. True: the request waits for take_requests(). False: it was refused.
  bool accept(ClientRequest&& request, std::unique_ptr<Responder> responder);

  // ---- In each turn of the replica.

  // Proposes, queues or answers what has arrived, and what has waited for room or for a lock.
  void take_requests(const Now& now);
  // Proposes the next parts of large writes, unless a long command runs.
  void propose_parts(const Now& now);
  void raise_feature_level_if_due(const Now& now) {
    preconditions_.raise_feature_level_if_due(now);
  }

  void set_meta_level(std::uint32_t level) { preconditions_.set_meta_level(level); }
  // When a turn is due even if nothing arrives.
  Instant deadline() const {
    return std::min({queue_.deadline(), large_writes_.deadline(), unlocks_due_});
  }

 private:
  bool unlocks_linger(const Now& now);
  void dispatch(const Now& now, AcceptedRequest&& arrival);
  void read(const Now& now, AcceptedRequest&& read, ReadMode mode);
  void block(const Now& now, AcceptedRequest&& command);

  // A write's way into the log, in this order.
  bool awaits_unlock(const Now& now, AcceptedRequest& write);
  void take_unlocked(const Now& now);
  void propose_or_queue(const Now& now, AcceptedRequest&& write);
  void take_queued(const Now& now);
  void propose(const Now& now, AcceptedRequest&& write);
  void propose_whole(const Now& now, AcceptedRequest&& write, std::optional<RequestName> name);

  bool joins_first_attempt(const RequestName& name, std::unique_ptr<Responder>& responder);
  bool goes_in_parts(std::size_t payload_bytes) const;
  bool leads() const { return protocol_.status().role == Role::kLeader; }

  Env& env_;
  AdmissionOptions options_;
  Protocol& protocol_;
  const StateMachine& state_;
  WaitingClients& clients_;
  Stamps& stamps_;
  const Applier& applier_;

  Preconditions preconditions_;
  std::vector<AcceptedRequest> arrivals_;
  std::vector<AcceptedRequest> dispatching_;
  std::vector<AcceptedRequest> blocking_arrivals_;
  Instant unlocks_due_ = kNever;  // while they linger
  WriteQueue queue_;
  LargeWrites large_writes_;
};

}  // namespace synchrodb
