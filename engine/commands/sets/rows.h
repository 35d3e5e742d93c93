// The commands of sets: the rows of each source.
#pragma once

#include "engine/commands/command_spec.h"

namespace synchrodb::commands {

CommandRows set_algebra_rows();
CommandRows set_rows();

}  // namespace synchrodb::commands
