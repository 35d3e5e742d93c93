// A backup becomes the first state of a new cluster.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "consensus/configuration.h"
#include "engine/server/folder/backup_header.h"
#include "engine/server/folder/data_directory.h"
#include "engine/server/folder/data_folder.h"
#include "engine/server/options/server_options.h"

namespace synchrodb {

struct BackupSource {
  using OnPiece = std::function<void(std::string_view)>;

  std::string name;  // for messages
  // Passes the payload on from its beginning, piece by piece, and then says whether it was whole.
  std::function<Result<BackupHeader>(const OnPiece&)> read;
};

struct Restored {
  BackupHeader backup;
  ClusterId cluster;
  Configuration members;
  Index index;             // at which the log begins
  std::size_t groups = 1;  // of the backup
  bool is_cut = false;     // the backup is of a cluster that was split
  // Of those beside the first, this node has so many. Nothing: they were merged into one.
  std::optional<std::size_t> held = {};
};

// Reads the whole backup, and touches no folder. `if_alone`: the id of a new cluster of one node.
// Larger ones derive theirs from the backup and from initial-cluster, so that all members agree.
Result<Restored> plan_restoration(const BackupSource& backup, const ServerOptions& options,
                                  const ClusterId& if_alone);

// Makes an empty folder that of an initial voter, and completes `restored`. After an error the
// folder is empty again; what a crash leaves is refused by servers and by this. Parks.
Result<> restore_into(const DataFolder& folder, const BackupSource& backup,
                      const ServerOptions& options, Restored& restored);

}  // namespace synchrodb
