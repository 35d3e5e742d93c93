// Takes a log entry's request through its client session to the commands or the shard operation
// that it holds.
#pragma once

#include <string_view>

#include "engine/state/data/machine_state.h"

namespace synchrodb {

// `payload`: of the entry of kind kCommand that is being applied. Hostile input is safe.
Reply apply_command(MachineState& state, std::string_view payload);

}  // namespace synchrodb
