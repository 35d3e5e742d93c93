// When a leader writes what time it is: the entries that let keys expire, and the time that all
// other entries and messages carry.
#pragma once

#include <optional>

#include "consensus/protocol.h"
#include "engine/env/env.h"
#include "engine/replica/clock/group_clock.h"
#include "engine/replica/driver/raft_driver.h"
#include "engine/state/state_machine.h"

namespace synchrodb {

class Stamps final : public MessageClock {
 public:
  // All references outlive this.
  Stamps(Env& env, GroupId group, Protocol& protocol, const StateMachine& state_machine)
      : env_(env), group_(group), protocol_(protocol), state_machine_(state_machine) {}

  // A message has arrived. Before it is stepped: it may make this node the leader, and write.
  void hear(const PeerMessage& message);
  // Once a turn, before messages are stepped and anything is proposed.
  void begin_turn(const Now& now);
  // See GroupClock::copy.
  void keep_time_by(const GroupClock& awake) { clock_.copy(awake, env_.clock.now(), time_); }
  // The group's time when the turn began, as far as this node knows; never behind the log.
  WallTime time() const { return time_; }
  WallTime time_for(const Message& message) const override;

  // Expiry is evaluated at the stamp of the last applied entry, so an idle leader must move the
  // stamp on by an entry of its own once a key is due. While none is, nothing is written.
  void propose_if_due();
  // When to look again.
  Instant deadline() const;
  // Before a command is proposed: what it sets to expire counts from its entry's stamp, which must
  // not lag.
  void catch_up();
  // The entry after which keys are gone that are due now; nothing if this node cannot write it.
  std::optional<Index> bring_up();

  const GroupClock& clock() const { return clock_; }

 private:
  bool lags(WallTime stamp) const;
  bool under_way() const;
  bool propose();

  Env& env_;
  GroupId group_;
  Protocol& protocol_;
  const StateMachine& state_machine_;
  GroupClock clock_;
  bool far_ = false;  // the own clock, as last reported
  Now now_;           // when the turn began
  WallTime time_;
  Proposed proposed_;  // the entry that carries the last proposed stamp, and ...
  WallTime stamp_;     // ... what that is
};

}  // namespace synchrodb
