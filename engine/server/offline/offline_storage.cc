#include "engine/server/offline/offline_storage.h"

#include <map>
#include <utility>

namespace synchrodb {

OfflineStorage::OfflineStorage(Disk& disk, const ServerOptions& options)
    : storage_(make_storage(disk, buggify_, observer_, node_options(options).storage)) {}

Result<DurableState> OfflineStorage::recover() {
  Result<std::map<GroupId, DurableState>> recovered = storage_->recover();
  if (!recovered) return recovered.error();
  if (recovered.value().upper_bound(kMetaGroup) != recovered.value().end()) {
    return Error{ErrorCode::kUnsupported,
                 "the data folder has several groups, and cannot be recovered in place: add --to "
                 "FILE, and restore that backup"};
  }
  return std::move(recovered.value()[kMetaGroup]);
}

}  // namespace synchrodb
