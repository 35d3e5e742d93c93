#include "engine/server/offline/offline_storage.h"

#include <map>
#include <utility>

namespace synchrodb {
namespace {

// Filler makes a server's syncs quicker, and would only slow this down.
StorageOptions without_filler(StorageOptions options) {
  options.fill_ahead_bytes = 0;
  return options;
}

}  // namespace

OfflineStorage::OfflineStorage(Disk& disk, const ServerOptions& options)
    : storage_(
          make_storage(disk, buggify_, observer_, without_filler(node_options(options).storage))) {}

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
