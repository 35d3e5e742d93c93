// Puts the members' answers about each group together.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "engine/health/survey.h"

namespace synchrodb {

struct GroupHealth {
  enum class State : std::uint8_t {
    kServing,
    kStalled,  // enough voters run, but none leads or too few can write
    kLost,     // too few voters run
  };

  GroupId id;
  State state = State::kServing;
  NodeId leader = {};  // 0: none
  Configuration members = {};
  std::vector<NodeId> goal = {};
  // The voters that keep up with the leader; without one, those that run.
  std::vector<NodeId> working = {};
  std::size_t missing_copies = 0;
  std::size_t replicas_to_move = 0;
  std::uint64_t slots = 0;
  std::uint64_t keys = 0;  // this and `bytes` are 0 if no replica has told them
  std::uint64_t bytes = 0;
  // False: it is not group 1, has no slots and awaits none. Nothing depends on it.
  bool needed = true;
  // False: no node that answers has a replica of it.
  bool has_copy = true;
  // False: the next leader may have other members.
  bool members_committed = true;
  // What is amiss may be no more than a change of leader or members that is under way.
  bool in_transition = false;
};

// From group 1 on. Groups that only other nodes know of are included.
std::vector<GroupHealth> health_of_groups(const Survey& survey);

// Whether `nodes` can elect a leader and commit by themselves, in both halves of a joint
// configuration.
bool suffice_for(const Configuration& members, const std::vector<NodeId>& nodes);

}  // namespace synchrodb
