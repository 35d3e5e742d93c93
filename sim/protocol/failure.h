// How a protocol says that it has gone wrong.
#pragma once

#include <string>

#include "consensus/types.h"

namespace synchrodb::sim {

// Thrown by a callback of a Behaviour, it ends the run with a violation of `property`. Any other
// exception comes out of run(), without a result.
struct ProtocolFailure {
  std::string property;
  std::string detail;
  NodeId node{};  // whose callback it was; 0: nobody's
};

}  // namespace synchrodb::sim
