// The commands of sorted sets and places: the rows of each source.
#pragma once

#include "engine/commands/command_spec.h"

namespace synchrodb::commands {

CommandRows geo_rows();
CommandRows sorted_set_algebra_rows();
CommandRows sorted_set_rows();
CommandRows sorted_set_range_rows();

// GEOADD is ZADD with computed scores.
Reply zadd(WriteContext& context, Args args);

}  // namespace synchrodb::commands
