// The commands of strings, bitmaps and HyperLogLogs: the rows of each source.
#pragma once

#include "engine/commands/command_spec.h"

namespace synchrodb::commands {

CommandRows bit_rows();
CommandRows bitfield_rows();
CommandRows compare_rows();
CommandRows counter_rows();
CommandRows hyperloglog_rows();
CommandRows lcs_rows();
CommandRows string_set_rows();
CommandRows string_rows();

}  // namespace synchrodb::commands
