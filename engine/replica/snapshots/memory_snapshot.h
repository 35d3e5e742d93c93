// A snapshot that never touches the disk: the way out for the data of a node that has lost its
// folder.
#pragma once

#include <memory>

#include "engine/env/env.h"
#include "engine/state/state_machine.h"
#include "engine/storage/storage.h"

namespace synchrodb {

// The reader holds all the bytes, sealed as those of a file are. `state` is at `meta`, between two
// commands, and makes no other snapshot until this returns. Parks.
Result<std::unique_ptr<SnapshotReader>> snapshot_in_memory(Env& env, StateMachine& state,
                                                           const SnapshotMeta& meta);

}  // namespace synchrodb
