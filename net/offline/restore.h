// A backup becomes the first state of a new cluster.
#pragma once

#include <string>

#include "consensus/configuration.h"
#include "engine/server/folder/data_directory.h"
#include "engine/server/options/server_options.h"
#include "net/client/backup_file.h"

namespace synchrodb::net {

struct Restored {
  BackupHeader backup;
  ClusterId cluster;
  Configuration members;
  Index index;             // at which the log begins
  std::size_t groups = 1;  // of the backup; the new cluster has one
};

// Makes the data folder that `options` name (absent, or empty) that of a founding member of a new
// cluster, whose log begins with the backup in `file`. Every founding member does so by itself:
// with the same file and the same --initial-cluster they come to the same state, the same members
// and the same cluster id. Nothing is left in the folder unless it is whole, except by a crash;
// what that leaves is refused by servers and by this.
//
// kCorrupt, kUnsupported: the backup, and where. kInvalid: the folder is not empty, or the options
// are those of a node that joins. kUnavailable: a server runs on the folder. Blocks.
Result<Restored> restore_backup(const std::string& file, const ServerOptions& options);

}  // namespace synchrodb::net
