#include "engine/server/offline/quorum_loss.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "engine/server/bootstrap/bootstrap.h"
#include "engine/server/bootstrap/objections.h"
#include "engine/server/offline/offline_storage.h"

namespace synchrodb {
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

Result<NodeIdentity> own_identity(const DataFolder& folder, const ServerOptions& options) {
  Result<NodeIdentity> identity = read_identity(folder.identity, folder.name, folder.architecture);
  if (!identity) return identity;
  const Result<> ours = check_identity(identity.value(), {node_id(options), {}}, folder.name);
  return ours ? identity : ours.error();
}

Result<> check_same_cluster(const DataFolder& other, const NodeIdentity& own) {
  const Result<NodeIdentity> identity =
      read_identity(other.identity, other.name, other.architecture);
  if (!identity) return identity.error();
  if (identity.value().cluster != own.cluster)
    return Error{ErrorCode::kInvalid, other.name + " belongs to another cluster"};
  return check_identity(identity.value(), {identity.value().node, {}}, other.name);
}

struct Survivors {
  Result<> add(const DataFolder& folder, const ServerOptions& options) {
    const Result<NodeIdentity> identity =
        read_identity(folder.identity, folder.name, folder.architecture);
    if (!identity) return identity.error();
    Storage& storage = storages.emplace_back(folder.storage, options).storage();
    Result<std::map<GroupId, DurableState>> found = storage.recover();
    if (!found) return found.error();
    disks.push_back({storage, logs.emplace_back(std::move(found).value()), identity.value().node});
    groups = std::max(groups, logs.back().size());
    for (const auto& [id, log] : logs.back()) {
      // A dropped replica looks damaged. If its slots are needed, they count as incomplete.
      const bool dropped = id != kMetaGroup && !log.fault && !log.snapshot && log.entries.empty();
      damaged = damaged || (!whole(log) && !dropped);
    }
    return {};
  }

  std::deque<OfflineStorage> storages;
  std::deque<std::map<GroupId, DurableState>> logs;
  std::vector<RecoveredDisk> disks;
  std::size_t groups = 0;
  bool damaged = false;
};

}  // namespace

Result<Recovered> take_over(const DataFolder& folder, const ServerOptions& options,
                            const ClusterId& cluster, WallInterval now,
                            const std::function<void(const Survivor&)>& before) {
  const NodeId self = node_id(options);
  const Result<NodeIdentity> identity = own_identity(folder, options);
  if (!identity) return identity.error();
  OfflineStorage offline(folder.storage, options);
  Result<DurableState> state = offline.recover();
  if (!state) return state.error();
  Survivor survivor{identity.value(), std::move(state).value(), {}};
  survivor.members = latest_configuration(survivor.state);
  if (Result<> needed = check_need(survivor, self); !needed) return needed.error();
  before(survivor);

  NodeIdentity renamed = survivor.identity;
  renamed.named = renamed.named.value_or(renamed.cluster);
  renamed.cluster = cluster;
  if (Result<> written = write_identity(folder.identity, renamed); !written) return written.error();
  if (Result<> forgotten = forget_the_others(folder.identity, self); !forgotten)
    return forgotten.error();
  // Whoever objected did so in the cluster that this node leaves.
  if (Result<> settled = save_objections(folder.identity, Objections()); !settled)
    return settled.error();
  Result<TakenOver> entry =
      make_sole_voter(offline.storage(), kMetaGroup, survivor.state, self, now);
  if (!entry) return entry.error();
  return Recovered{cluster, entry.value()};
}

Result<Salvaged> salvage_folder(const DataFolder& folder, const ServerOptions& options,
                                const std::function<Result<>(std::string_view)>& on_piece,
                                std::span<const DataFolder> others) {
  const Result<NodeIdentity> identity = own_identity(folder, options);
  if (!identity) return identity.error();
  Survivors survivors;
  if (Result<> read = survivors.add(folder, options); !read) return read.error();
  for (const DataFolder& other : others) {
    Result<> read = check_same_cluster(other, identity.value());
    if (read) read = survivors.add(other, options);
    if (!read) return read.error();
  }
  Result<MergedGroups> merged = salvage(survivors.disks);
  if (!merged) return merged.error();
  StateMachine& state = merged.value().state;
  if (!state.applied()) return Error{ErrorCode::kInvalid, "this node holds no data of a cluster"};
  Salvaged salvaged{survivors.groups, state.key_count(), survivors.damaged,
                    merged.value().incomplete};
  salvaged.doubtful = merged.value().doubtful;
  if (Result<> written = write_sealed(state, on_piece); !written) return written.error();
  std::ranges::copy(identity.value().cluster.bytes, salvaged.header.cluster.begin());
  salvaged.header.node = identity.value().node.value;
  salvaged.header.election_quorum_surplus = identity.value().quorums.election_surplus;
  salvaged.header.index = state.applied().value;
  return salvaged;
}

}  // namespace synchrodb
