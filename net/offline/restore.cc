#include "net/offline/restore.h"

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "engine/node/offline.h"
#include "engine/replica/snapshots/snapshot_intake.h"
#include "engine/server/bootstrap/bootstrap.h"
#include "engine/server/bootstrap/cluster_name.h"
#include "engine/server/folder/data_directory.h"
#include "engine/server/parts/server_parts.h"
#include "engine/sharding/cut.h"
#include "net/offline/folder_work.h"

namespace synchrodb::net {
namespace {

// Reads the payload of a backup that was found whole before.
Result<> read_again(const std::string& file, const BackupHeader& header,
                    const std::function<void(std::string_view)>& on_payload) {
  const Result<BackupHeader> read = read_backup(file, on_payload);
  if (!read) return read.error();
  if (read.value().checksum == header.checksum) return {};
  return Error{ErrorCode::kCorrupt, file + ": was changed while it was read"};
}

Error unloadable(const std::string& file, const Error& why) {
  return {why.code, file + ": the snapshot in it cannot be loaded: " + why.message};
}

// Writes the payload as the group's first state, and decodes it on the way: a snapshot that no node
// could load is refused here, where somebody is looking. Returns the state's feature level.
Result<std::uint32_t> lay_snapshot(Storage& storage, const std::string& file,
                                   const Restored& restored) {
  const SnapshotMeta meta = founding_snapshot(restored.index, restored.members);
  FirstState first(storage, kMetaGroup, meta, restored.backup.bytes);
  SnapshotIntake intake(meta, restored.backup.bytes);
  Result<> written;
  const Result<> read = read_again(file, restored.backup, [&](std::string_view piece) {
    intake.add(piece);
    if (written) written = first.add(piece);
  });
  if (!read) return read.error();
  if (!written) return written.error();
  if (Result<> whole = intake.finish(); !whole) return unloadable(file, whole.error());
  const StateMachine state = intake.take_state();
  if (state.applied() != meta.index) {
    return Error{ErrorCode::kCorrupt, file + ": its header names another index than the snapshot"};
  }
  if (Result<> finished = first.finish(); !finished) return finished.error();
  return state.feature_level();
}

// The same for a backup of several groups, which become one: their states name the old members.
Result<std::uint32_t> lay_cut(Storage& storage, const std::string& file, Restored& restored) {
  CutIntake intake;
  const Result<> read =
      read_again(file, restored.backup, [&](std::string_view piece) { intake.add(piece); });
  if (!read) return read.error();
  Result<StateMachine> merged = intake.finish();
  if (!merged) return unloadable(file, merged.error());
  StateMachine& state = merged.value();
  restored.groups = intake.groups();
  restored.index = state.applied();
  std::uint64_t bytes = 0;
  Result<> written = write_sealed(state, [&](std::string_view piece) {
    bytes += piece.size();
    return Result<>();
  });
  FirstState first(storage, kMetaGroup, founding_snapshot(restored.index, restored.members), bytes);
  if (written) written = write_sealed(state, [&](std::string_view one) { return first.add(one); });
  if (written) written = first.finish();
  if (!written) return written.error();
  return state.feature_level();
}

Result<> found_member(Disk& disk, const std::string& file, const ServerOptions& options,
                      bool is_cut, Restored& restored) {
  OfflineStorage offline(disk, options);
  if (const auto empty = offline.storage().recover(); !empty) return empty.error();
  const Result<std::uint32_t> laid = is_cut ? lay_cut(offline.storage(), file, restored)
                                            : lay_snapshot(offline.storage(), file, restored);
  if (!laid) return laid.error();
  AddressBook book;
  for (const FoundingMember& founder : founding_members(options)) {
    book.learn({founder.id, to_string(founder.rpc), "", 0});
  }
  if (Result<> saved = save_addresses(disk, book); !saved) return saved;
  // Last of all: only now the folder is a node's.
  NodeIdentity identity;
  identity.cluster = restored.cluster;
  identity.node = node_id(options);
  identity.storage_format = storage_format(laid.value());
  identity.created_by = kSoftware;
  identity.named = cluster_of_founders(options);
  return write_identity(disk, identity);
}

// What a failed attempt wrote into a folder that was empty.
void clear_folder(Disk& disk) {
  Result<std::vector<std::string>> names = disk.list();
  if (!names) return;
  for (const std::string& name : names.value()) {
    if (Result<> removed = disk.remove(name); !removed) return;
  }
}

}  // namespace

Result<Restored> restore_backup(const std::string& file, const ServerOptions& options) {
  if (!options.cluster.join.empty()) {
    return Error{
        ErrorCode::kInvalid,
        "join: a backup founds a new cluster (initial-cluster); a node that joins one gets "
        "its data from there"};
  }
  if (Result<> ours = check_not_of_others(options.node.dir); !ours) return ours.error();
  // All of it, before the folder is touched.
  std::optional<bool> is_cut;
  Result<BackupHeader> backup = read_backup(
      file, [&](std::string_view piece) { is_cut = is_cut.value_or(begins_cut(piece)); });
  if (!backup) return backup.error();
  Restored restored;
  restored.backup = backup.value();
  restored.index = Index{restored.backup.index};
  restored.members = founding_configuration(options);
  const std::optional<ClusterId> agreed = restored_cluster(options, restored.backup);
  Result<ClusterId> cluster = agreed ? Result<ClusterId>(*agreed) : random_cluster();
  if (!cluster) return cluster.error();
  restored.cluster = cluster.value();
  Result<> done = work_on_folder(options, [&](Disk& disk) -> Result<> {
    if (Result<> unused = check_unused(disk, options.node.dir); !unused) return unused;
    Result<> founded = found_member(disk, file, options, is_cut.value_or(false), restored);
    if (!founded) clear_folder(disk);
    return founded;
  });
  if (!done) return done.error();
  return restored;
}

}  // namespace synchrodb::net
