#include "net/server/copy_count.h"

#include <algorithm>
#include <limits>
#include <vector>

#include "engine/client/status.h"

namespace synchrodb::net {

std::size_t CopyCount::known() const {
  if (parts_.replica() == nullptr) return 0;
  const Protocol& protocol = parts_.replica()->protocol();
  if (parts_.sharded() || protocol.status().role != Role::kLeader) {
    return protocol.configuration().voters.size() / 2;
  }
  const auto has_it = [this](const PeerStatus& peer) { return peer.match >= last_write_; };
  return static_cast<std::size_t>(std::ranges::count_if(protocol.peers(), has_it));
}

std::optional<std::size_t> CopyCount::ask(std::size_t enough, Instant deadline) {
  std::size_t least = std::numeric_limits<std::size_t>::max();
  const std::uint64_t groups = std::max<std::uint64_t>(parts_.node.replicas().size(), 1);
  for (GroupId id = kFirstGroup; id.value <= groups; id = id.next()) {
    Group& group = groups_[id];
    if (group.copies < enough && !ask_leader(id, group, deadline)) return std::nullopt;
    least = std::min(least, group.copies);
  }
  return std::max(least, known());
}

// False: that leader does not tell.
bool CopyCount::ask_leader(GroupId id, Group& group, Instant deadline) const {
  const NodeId leader = parts_.leader(id);
  if (!leader || monotonic_now() >= deadline) return true;
  if (!group.index) group.index = index_in(id, deadline);
  if (!group.index) return true;
  const Result<ClientReply> status =
      ask_status(parts_.loop, parts_.transport, leader, id,
                 std::min(deadline, monotonic_now() + kStatusTimeout));
  if (!status || status.value().status != ClientReply::Status::kOk ||
      status.value().leader != leader) {
    return true;
  }
  const Reply& peers = status.value().reply;
  if (peers.kind() != Reply::Kind::kArray) return false;
  const auto has_it = [wanted = static_cast<std::int64_t>(group.index->value)](const Reply& index) {
    return index.kind() == Reply::Kind::kInteger && index.number() >= wanted;
  };
  group.copies = static_cast<std::size_t>(std::ranges::count_if(peers.elements(), has_it));
  return true;
}

std::optional<Index> CopyCount::index_in(GroupId id, Instant deadline) const {
  if (!parts_.sharded()) return last_write_;
  ClientOptions options;
  options.call_timeout = std::min(deadline, monotonic_now() + kStatusTimeout) - monotonic_now();
  const Outcome read = Client(parts_.clock, parts_.loop, parts_.transport, parts_.random, options,
                              {parts_.identity.node})
                           .read_index(id);
  return read.kind == Outcome::Kind::kOk ? std::optional(read.index) : std::nullopt;
}

}  // namespace synchrodb::net
