#include "net/offline/folder_work.h"

#include <optional>
#include <utility>

#include "engine/server/bootstrap/cluster_name.h"
#include "net/disk/directory_disk.h"
#include "net/random/system_random.h"

namespace synchrodb::net {

Result<> work_on_folder(const ServerOptions& options,
                        const std::function<Result<>(const DataFolder&)>& work) {
  return work_on_folders(options, {},
                         [&work](std::span<const DataFolder> all) { return work(all[0]); });
}

Result<> work_on_folders(const ServerOptions& options, std::vector<std::string> others,
                         const std::function<Result<>(std::span<const DataFolder>)>& work) {
  if (options.node.persistence != Persistence::kLog) {
    return Error{ErrorCode::kInvalid, "persistence: a node that keeps nothing has no data folder"};
  }
  Loop loop;
  others.insert(others.begin(), options.node.dir);
  std::vector<std::unique_ptr<DirectoryDisk>> disks;
  std::vector<DataFolder> folders;
  for (const std::string& path : others) {
    Result<std::unique_ptr<DirectoryDisk>> opened = DirectoryDisk::open(loop, path);
    if (!opened) return opened.error();
    DirectoryDisk& disk = *disks.emplace_back(std::move(opened).value());
    folders.push_back({disk, disk, path});
  }
  std::optional<Result<>> done;
  loop.run([&] {
    done.emplace(work(folders));
    loop.stop();
  });
  return *done;
}

Result<ClusterId> draw_cluster_id() {
  return random_cluster(system_random_bytes(sizeof(ClusterId)));
}

}  // namespace synchrodb::net
