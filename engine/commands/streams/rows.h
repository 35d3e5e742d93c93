// The commands of streams: the rows of each source.
#pragma once

#include "engine/commands/command_spec.h"

namespace synchrodb::commands {

CommandRows stream_admin_rows();
CommandRows stream_claim_rows();
CommandRows stream_rows();
CommandRows stream_group_rows();

}  // namespace synchrodb::commands
