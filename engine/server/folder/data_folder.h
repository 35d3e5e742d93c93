// A node's data folder.
#pragma once

#include <string>

#include "engine/env/disk.h"

namespace synchrodb {

// A real server has one disk for both parts. The simulator aims its disk faults at the storage.
struct DataFolder {
  Disk& identity;    // node-identity, folder-id, addresses, objections
  Disk& storage;     // the log, the hard state, snapshots
  std::string name;  // for messages
};

}  // namespace synchrodb
