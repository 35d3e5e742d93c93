// Chooses the preferred leaders of a Placement.
#pragma once

#include "engine/placement/placement.h"

namespace synchrodb {

// Gives each group up to `last` an active voter as its leader, so that the nodes lead as evenly as
// their replicas allow. It keeps the leaders that it can.
void match_leaders(Placement& placement, GroupId last);

}  // namespace synchrodb
