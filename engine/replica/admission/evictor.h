// Keeps a group within its memory limit. The leader chooses keys by what it has seen of their use,
// and proposes their removal; all replicas remove them at that entry.
//
// Writes do not wait for the room that they need, so memory exceeds the limit by what one or two
// commits add. They are only slowed down when eviction falls behind.
#pragma once

#include <cstddef>
#include <cstdint>

#include "consensus/protocol.h"
#include "engine/env/env.h"
#include "engine/keyspace/eviction.h"
#include "engine/replica/apply/applier.h"
#include "engine/state/state_machine.h"

namespace synchrodb {

// No call parks.
class Evictor {
 public:
  // All references outlive this.
  Evictor(Env& env, Protocol& protocol, StateMachine& state, const Applier& applier)
      : env_(env), protocol_(protocol), state_(state), applier_(applier) {}

  void set_policy(EvictionPolicy policy) { policy_ = policy; }
  bool evicts() const { return policy_ != EvictionPolicy::kNone; }

  // In each turn of the replica, between commands.
  void take_turn(const Now& now);
  // When a turn is due even if nothing arrives.
  Instant deadline() const { return is_needed() ? next_attempt_ : kNever; }

  // Whether there are keys that could give way.
  bool can_make_room() const;
  // Whether writes have added much more than eviction has taken.
  bool is_behind() const;

 private:
  bool is_needed() const;
  // Empty: no key was found.
  std::string choose(std::size_t bytes) const;

  Env& env_;
  Protocol& protocol_;
  StateMachine& state_;
  const Applier& applier_;
  EvictionPolicy policy_ = EvictionPolicy::kNone;
  Proposed last_;
  Instant next_attempt_;
  // The limit; or, after it was lowered, how far memory has come down towards it.
  std::size_t reached_ = SIZE_MAX;
};

}  // namespace synchrodb
