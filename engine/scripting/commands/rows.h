// The commands of scripts and functions: the rows of each source.
#pragma once

#include "engine/commands/command_spec.h"

namespace synchrodb::commands {

CommandRows function_rows();
CommandRows script_rows();

}  // namespace synchrodb::commands
