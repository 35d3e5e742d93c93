// The commands of any key, and of those without keys: the rows of each source.
#pragma once

#include "engine/commands/command_spec.h"

namespace synchrodb::commands {

CommandRows connection_rows();
CommandRows dump_rows();
CommandRows evict_rows();
CommandRows expiry_rows();
CommandRows key_rows();
CommandRows publish_rows();
CommandRows scan_rows();
CommandRows sort_rows();

// DELEX without a condition is DEL.
Reply del(WriteContext& context, Args args);

}  // namespace synchrodb::commands
