// What `cluster health` says of the nodes' disks. Private to this folder.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/health/evidence.h"

namespace synchrodb {

// Finds the disks that are nearly full, or have no room for a snapshot or an arriving copy.
std::optional<Finding> check_disks(const HealthEvidence& all);

// Adds the free space of each node that has told it, the least first, a few nodes to a note.
void note_free_space(const Survey& survey, std::vector<std::string>& notes);

}  // namespace synchrodb
