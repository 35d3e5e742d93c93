// What a node tells `cluster health` about its options, its clients and its clock.
#pragma once

#include "engine/health/survey.h"

namespace synchrodb {

struct ServerParts;

NodeCondition::Service describe_service(const ServerParts& parts);

// Compares the clock in an answer that has just arrived with this node's own. The question was
// sent at `asked`.
Survey::ClockOffset clock_offset_of(const NodeCondition::Service& answer, const ServerParts& parts,
                                    Instant asked);

}  // namespace synchrodb
