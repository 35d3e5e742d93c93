// A node's groups share one log, so the entries of a quiet group keep on the disk all that the
// others have written since.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "engine/storage/group_log.h"

namespace synchrodb::storage {

// The groups whose logs to copy into `new_segment`, so that the oldest segment can go: none until
// they pin eight times their size, and at most `most_bytes` at once. The others follow at the next
// rotations, except a group whose log alone is longer.
std::vector<GroupId> groups_that_pin_too_much(const std::map<GroupId, GroupLog>& groups,
                                              std::uint64_t new_segment,
                                              std::uint64_t segment_bytes,
                                              std::uint64_t most_bytes);

}  // namespace synchrodb::storage
