// The commands of hashes: the rows of each source.
#pragma once

#include "engine/commands/command_spec.h"

namespace synchrodb::commands {

CommandRows hash_rows();
CommandRows field_expiry_rows();

}  // namespace synchrodb::commands
