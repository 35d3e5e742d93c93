#include "engine/server/offline/quorum_loss.h"

#include <algorithm>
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
  Result<NodeIdentity> identity = read_identity(folder.identity, folder.name);
  if (!identity) return identity;
  const Result<> ours = check_identity(identity.value(), {node_id(options), {}}, folder.name);
  return ours ? identity : ours.error();
}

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
                                const std::function<Result<>(std::string_view)>& on_piece) {
  const Result<NodeIdentity> identity = own_identity(folder, options);
  if (!identity) return identity.error();
  OfflineStorage offline(folder.storage, options);
  const auto groups = offline.storage().recover();
  if (!groups) return groups.error();
  Result<MergedGroups> merged = salvage(offline.storage(), groups.value());
  if (!merged) return merged.error();
  StateMachine& state = merged.value().state;
  if (!state.applied()) return Error{ErrorCode::kInvalid, "this node holds no data of a cluster"};
  const auto is_whole = [](const auto& group) { return whole(group.second); };
  Salvaged salvaged{groups.value().size(), state.key_count(),
                    !std::ranges::all_of(groups.value(), is_whole), merged.value().incomplete};
  if (Result<> written = write_sealed(state, on_piece); !written) return written.error();
  std::ranges::copy(identity.value().cluster.bytes, salvaged.header.cluster.begin());
  salvaged.header.node = identity.value().node.value;
  salvaged.header.index = state.applied().value;
  return salvaged;
}

}  // namespace synchrodb
