// Fetches the state of a cluster from the asked node: the payload of a backup.
#pragma once

#include <functional>
#include <string_view>

#include "cmd/cli/cluster/operator.h"
#include "engine/server/folder/backup_header.h"

namespace synchrodb::cli {

// Without any of these the state is whole and current, or the download fails.
struct BackupConcessions {
  bool allow_stale = false;  // the node need not reach a leader
  bool no_snapshot = false;  // the node's newest snapshot will do
  bool skip_lost = false;    // groups that elect no leader are left out
};

struct DownloadedBackup {
  BackupHeader header;  // without its time, size and checksum
  net::administration::LostSlots lost;
};

// `status` is the asked node's. `sink` gets the payload piece by piece.
Result<DownloadedBackup> download_backup(Operator& op,
                                         const net::administration::NodeStatus& status,
                                         const BackupConcessions& concessions,
                                         const std::function<Result<>(std::string_view)>& sink);

}  // namespace synchrodb::cli
