#include "engine/sharding/handover.h"

#include <algorithm>
#include <optional>

#include "engine/router/status.h"

namespace synchrodb {
namespace {

// Nothing: the node did not answer. Zero: it knows no leader.
std::optional<NodeId> leader_known_to(Env& env, NodeId node, GroupId group) {
  const Result<ClientReply> reply =
      ask_status(env.fibers, env.transport, node, group, env.clock.now() + kStatusTimeout);
  if (!reply) return std::nullopt;
  return reply.value().leader;
}

// One for each group; nothing unless the node knows them all.
std::optional<std::vector<NodeId>> leaders_known_to(Env& env, NodeId node,
                                                    const std::vector<GroupId>& groups) {
  std::vector<NodeId> leaders;
  for (const GroupId group : groups) {
    const std::optional<NodeId> leader = leader_known_to(env, node, group);
    if (!leader || !*leader) return std::nullopt;
    leaders.push_back(*leader);
  }
  return leaders;
}

// From a random one on, so that a node that cannot help is not always next.
std::vector<NodeId> candidates(Env& env, const Protocol& protocol) {
  std::vector<NodeId> nodes;
  for (const PeerStatus& peer : protocol.peers()) {
    if (protocol.configuration().is_voter(peer.node)) nodes.push_back(peer.node);
  }
  if (nodes.empty()) return nodes;
  const auto first = static_cast<std::ptrdiff_t>(env.random.below(nodes.size()));
  std::rotate(nodes.begin(), nodes.begin() + first, nodes.end());
  return nodes;
}

}  // namespace

// A node may follow a leader that does not hear it.
bool reaches_all(Env& env, NodeId node, const std::vector<NodeId>& leaders) {
  return std::ranges::all_of(leaders, [&](NodeId leader) {
    const Result<ClientReply> reply = ask_status(env.fibers, env.transport, node, kMetaGroup,
                                                 env.clock.now() + kStatusTimeout * 2, leader);
    return reply && reply.value().status == ClientReply::Status::kOk;
  });
}

bool hand_over_if_cut_off(Env& env, Client& client, const Replica& led,
                          const std::vector<GroupId>& needed) {
  NodeId successor;
  for (const NodeId node : candidates(env, led.protocol())) {
    const std::optional<std::vector<NodeId>> leaders = leaders_known_to(env, node, needed);
    if (!leaders) continue;
    bool cut_off = false;
    for (std::size_t i = 0; i < needed.size() && !cut_off; ++i) {
      cut_off = !leader_known_to(env, (*leaders)[i], needed[i]);
    }
    if (!cut_off || !leads(led)) return false;
    // One that is cut off as well may yet have a neighbour that is not.
    const bool linked = reaches_all(env, node, *leaders);
    if (linked || !successor) successor = node;
    if (linked) break;
  }
  return successor && leads(led) &&
         client.group(led.group()).transfer(successor).kind == Outcome::Kind::kOk;
}

}  // namespace synchrodb
