// What the checks of this folder share.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "consensus/raft/raft.h"

namespace synchrodb::sim {

// Told what a node did wrong, in words that follow its name.
using BrokenRule = std::function<void(const std::string& what)>;

// One input of a node's Raft, and the node before it.
struct Transition {
  Transition(const Raft& raft, const Now& at)
      : now(at),
        hard_state(raft.hard_state()),
        led(raft.leader_state() != nullptr),
        followed(std::holds_alternative<role::Follower>(raft.role_state())),
        commit(raft.commit()),
        last(raft.log().last()),
        last_term(raft.log().last_term()) {}

  // Null unless the input was such a message.
  template <class Kind>
  const Kind* received() const {
    return std::get_if<Kind>(message);
  }

  Now now;
  NodeId from;
  const Message* message = nullptr;
  const SnapshotMeta* staged = nullptr;  // the input was this snapshot, whole and intact
  bool conflicts = false;  // the input contradicts the log, or is a snapshot beyond it

  HardState hard_state;
  bool led;
  bool followed;
  Index commit;
  Index last;
  Term last_term;
};

// A majority of the voters, and of the outgoing ones. Not consensus/quorum.h, which is under test.
template <class Predicate>
bool is_quorum(const Configuration& members, Predicate counts) {
  const auto majority = [&counts](const std::vector<NodeId>& voters) {
    return 2 * std::count_if(voters.begin(), voters.end(), counts) > std::ssize(voters);
  };
  return majority(members.voters) && (!members.joint() || majority(members.outgoing));
}

}  // namespace synchrodb::sim
