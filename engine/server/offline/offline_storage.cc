#include "engine/server/offline/offline_storage.h"

#include <map>
#include <utility>

#include "engine/node/offline.h"

namespace synchrodb {
namespace {

// Where copies are limited, a node may hold only the meta group.
bool is_of_several_groups(Storage& storage, const std::map<GroupId, DurableState>& logs) {
  if (logs.upper_bound(kMetaGroup) != logs.end()) return true;
  const Result<MergedGroups> state = salvage(storage, logs);
  return state && !state.value().incomplete.empty();
}

}  // namespace

OfflineStorage::OfflineStorage(Disk& disk, const ServerOptions& options)
    : storage_(make_storage(disk, buggify_, observer_, node_options(options).storage)) {}

Result<DurableState> OfflineStorage::recover() {
  Result<std::map<GroupId, DurableState>> recovered = storage_->recover();
  if (!recovered) return recovered.error();
  if (is_of_several_groups(*storage_, recovered.value())) {
    return Error{ErrorCode::kUnsupported,
                 "the data folder has several groups, and cannot be recovered in place: add --to "
                 "FILE, and restore that backup"};
  }
  return std::move(recovered.value()[kMetaGroup]);
}

}  // namespace synchrodb
