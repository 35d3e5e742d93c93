// Follows the moves of slots and replicas, which the cluster makes by itself.
#pragma once

#include <cstdint>

#include "cmd/cli/cluster/operator.h"

namespace synchrodb::cli {

// What it means if the node does not answer.
inline constexpr const char* kNothingChanged = "nothing was changed. Ask another node";
inline constexpr const char* kOutcomeUnknown =
    "the call may have taken effect, or still may. See `cluster groups` at another node";

Result<net::administration::Shards> ask_shards(Operator& op, const char* consequence);
// False, too, if the node does not say.
bool limits_copies(Operator& op);

// Shows progress until nothing is left to move, and the placement knows `newcomer`, if there is
// one. The time-out is for each sign of progress, not for all of it.
Result<net::administration::Shards> await_moves(Operator& op, std::uint64_t newcomer = 0);

}  // namespace synchrodb::cli
