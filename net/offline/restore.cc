#include "net/offline/restore.h"

#include "net/disk/foreign_folder.h"
#include "net/offline/folder_work.h"

namespace synchrodb::net {

Result<Restored> restore_backup(const std::string& file, const ServerOptions& options) {
  if (!options.cluster.join.empty()) {
    return Error{
        ErrorCode::kInvalid,
        "join: a backup founds a new cluster (initial-cluster); a node that joins one gets "
        "its data from there"};
  }
  if (Result<> ours = check_not_of_others(options.node.dir); !ours) return ours.error();
  const Result<ClusterId> if_alone = draw_cluster_id();
  if (!if_alone) return if_alone.error();
  const BackupSource backup{
      file, [&file](const BackupSource::OnPiece& on_piece) { return read_backup(file, on_piece); }};
  // All of it, before the folder is touched.
  Result<Restored> restored = plan_restoration(backup, options, if_alone.value());
  if (!restored) return restored;
  const Result<> done = work_on_folder(options, [&](const DataFolder& folder) {
    return restore_into(folder, backup, options, restored.value());
  });
  return done ? restored : done.error();
}

}  // namespace synchrodb::net
