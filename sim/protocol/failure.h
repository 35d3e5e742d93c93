// How a protocol says that it has gone wrong.
#pragma once

#include <string>

namespace synchrodb::sim {

// Thrown by a callback of a Behaviour, it ends the run with a violation of `property`. Any other
// exception comes out of run(), without a result.
struct ProtocolFailure {
  std::string property;
  std::string detail;
};

}  // namespace synchrodb::sim
