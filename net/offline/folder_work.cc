#include "net/offline/folder_work.h"

#include <optional>
#include <utility>

#include "engine/server/bootstrap/cluster_name.h"
#include "net/disk/directory_disk.h"
#include "net/random/system_random.h"

namespace synchrodb::net {

Result<> work_on_folder(const ServerOptions& options,
                        const std::function<Result<>(const DataFolder&)>& work) {
  if (options.node.persistence != Persistence::kLog) {
    return Error{ErrorCode::kInvalid, "persistence: a node that keeps nothing has no data folder"};
  }
  Loop loop;
  Result<std::unique_ptr<DirectoryDisk>> disk = DirectoryDisk::open(loop, options.node.dir);
  if (!disk) return disk.error();
  std::optional<Result<>> done;
  loop.run([&] {
    done.emplace(work({*disk.value(), *disk.value(), options.node.dir}));
    loop.stop();
  });
  return *done;
}

Result<ClusterId> draw_cluster_id() {
  return random_cluster(system_random_bytes(sizeof(ClusterId)));
}

}  // namespace synchrodb::net
