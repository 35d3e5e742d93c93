// A request that a replica has accepted, classified once on its arrival.
#pragma once

#include <cstdint>
#include <memory>

#include "engine/env/transport.h"

namespace synchrodb {

enum class RequestClass : std::uint8_t {
  kOrdinary,
  kShardOperation,  // any but the following
  kPlan,            // may found groups
  kFreesSlots,      // brings a move or a transaction over groups nearer to its end
  kUnlock,          // the same, as a transaction's last operation
};

struct AcceptedRequest {
  ClientRequest request;
  std::unique_ptr<Responder> responder;
  RequestClass of = RequestClass::kOrdinary;
};

}  // namespace synchrodb
