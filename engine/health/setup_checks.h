// The checks of how the nodes are set up: options, client limits, clocks and zones. Private to this
// folder.
#pragma once

#include <optional>
#include <string>

#include "engine/health/evidence.h"

namespace synchrodb {

// These three leave out the nodes of a release before 0.5, which report none of it.
std::optional<Finding> check_differing_options(const HealthEvidence& all);
std::optional<Finding> check_client_limits(const HealthEvidence& all);
std::optional<Finding> check_clock_offsets(const HealthEvidence& all);

// Finds the groups that would stop with one zone, because several of their copies are in it.
std::optional<Finding> check_shared_zones(const HealthEvidence& all);
// The zone that has every member whose zone is known; empty: there is no such zone.
std::string only_zone(const HealthEvidence& all);

}  // namespace synchrodb
