#include "net/offline/recovery.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "engine/server/bootstrap/bootstrap.h"
#include "engine/server/bootstrap/cluster_name.h"
#include "engine/server/bootstrap/objections.h"
#include "engine/server/parts/server_parts.h"
#include "net/client/backup_file.h"
#include "net/clock/real_clock.h"
#include "net/offline/folder_work.h"

namespace synchrodb::net {
namespace {

bool whole(const DurableState& state) {
  return !state.fault && !state.hard_state.recovery_term;
}

Result<> check_need(const Survivor& survivor, NodeId self) {
  if (survivor.members.voters.empty()) {
    return Error{ErrorCode::kInvalid,
                 "this node holds no data of a cluster: there is nothing to "
                 "go on with (an empty node may join one)"};
  }
  Configuration alone;
  alone.voters = {self};
  if (survivor.members.voters == alone.voters && !survivor.members.joint() &&
      whole(survivor.state)) {
    return Error{ErrorCode::kInvalid,
                 "this node is its cluster's only voter already: just start it"};
  }
  return {};
}

// The others are gone; where they were, new nodes may come to be.
Result<> forget_the_others(Disk& disk, NodeId self) {
  Result<AddressBook> book = load_addresses(disk);
  if (!book) return book.error();
  AddressBook own;
  if (const NodeAddress* address = book.value().find(self)) own.learn(*address);
  return save_addresses(disk, own);
}

Result<NodeIdentity> own_identity(Disk& disk, const ServerOptions& options) {
  Result<NodeIdentity> identity = read_identity(disk, options.node.dir);
  if (!identity) return identity;
  const Result<> ours = check_identity(identity.value(), {node_id(options), {}}, options.node.dir);
  return ours ? identity : ours.error();
}

Result<> work_on_existing(const ServerOptions& options,
                          const std::function<Result<>(Disk&)>& work) {
  std::error_code ignored;
  if (!std::filesystem::is_directory(options.node.dir, ignored)) {
    return Error{ErrorCode::kNotFound, "there is no folder " + options.node.dir};
  }
  return work_on_folder(options, work);
}

Result<> take_over(Disk& disk, const ServerOptions& options,
                   const std::function<void(const Survivor&)>& before, Recovered& recovered) {
  const NodeId self = node_id(options);
  const Result<NodeIdentity> identity = own_identity(disk, options);
  if (!identity) return identity.error();
  OfflineStorage offline(disk, options);
  Result<DurableState> state = offline.recover();
  if (!state) return state.error();
  Survivor survivor{identity.value(), std::move(state).value(), {}};
  survivor.members = latest_configuration(survivor.state);
  if (Result<> needed = check_need(survivor, self); !needed) return needed;
  before(survivor);

  NodeIdentity renamed = survivor.identity;
  renamed.named = renamed.named.value_or(renamed.cluster);
  renamed.cluster = recovered.cluster;
  if (Result<> written = write_identity(disk, renamed); !written) return written;
  if (Result<> forgotten = forget_the_others(disk, self); !forgotten) return forgotten;
  // Whoever objected did so in the cluster that this node leaves.
  if (Result<> settled = save_objections(disk, Objections()); !settled) return settled;
  Result<TakenOver> entry =
      make_sole_voter(offline.storage(), kMetaGroup, survivor.state, self, RealClock().wall_now());
  if (!entry) return entry.error();
  recovered.entry = entry.value();
  return {};
}

Result<> save_salvage(Disk& disk, const ServerOptions& options, BackupWriter& out,
                      Salvaged& salvaged) {
  const Result<NodeIdentity> identity = own_identity(disk, options);
  if (!identity) return identity.error();
  OfflineStorage offline(disk, options);
  const auto groups = offline.storage().recover();
  if (!groups) return groups.error();
  Result<MergedGroups> merged = salvage(offline.storage(), groups.value());
  if (!merged) return merged.error();
  StateMachine& state = merged.value().state;
  if (!state.applied()) return Error{ErrorCode::kInvalid, "this node holds no data of a cluster"};
  const auto is_whole = [](const auto& group) { return whole(group.second); };
  salvaged = {groups.value().size(), state.key_count(),
              !std::ranges::all_of(groups.value(), is_whole), merged.value().incomplete};
  Result<> written = write_sealed(state, [&](std::string_view piece) { return out.append(piece); });
  if (!written) return written;
  BackupHeader header;
  std::ranges::copy(identity.value().cluster.bytes, header.cluster.begin());
  header.node = identity.value().node.value;
  header.index = state.applied().value;
  header.made_ms = static_cast<std::uint64_t>(RealClock().wall_now().latest.ns / 1'000'000);
  const Result<BackupHeader> saved = out.commit(header);
  return saved ? Result<>() : saved.error();
}

}  // namespace

Result<Recovered> recover_alone(const ServerOptions& options,
                                const std::function<void(const Survivor&)>& before) {
  Result<ClusterId> cluster = random_cluster();
  if (!cluster) return cluster.error();
  Recovered recovered{cluster.value(), {}};
  Result<> done = work_on_existing(
      options, [&](Disk& disk) { return take_over(disk, options, before, recovered); });
  if (!done) return done.error();
  return recovered;
}

Result<Salvaged> recover_to_backup(const ServerOptions& options, const std::string& file) {
  const Result<std::unique_ptr<BackupWriter>> out = BackupWriter::create(file, false);
  if (!out) return out.error();
  Salvaged salvaged;
  const Result<> done = work_on_existing(
      options, [&](Disk& disk) { return save_salvage(disk, options, *out.value(), salvaged); });
  if (!done) return done.error();
  return salvaged;
}

}  // namespace synchrodb::net
