// The commands of lists: the rows of each source.
#pragma once

#include "engine/commands/command_spec.h"

namespace synchrodb::commands {

CommandRows list_rows();
CommandRows list_moves_rows();

}  // namespace synchrodb::commands
