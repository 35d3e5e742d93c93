#include "engine/replica/admission/control_requests.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "engine/replica/clients/client_replies.h"
#include "engine/replica/driver/successor.h"

namespace synchrodb {
namespace {

Reply committed_at_members(const Protocol& leader) {
  const Index commit = leader.status().commit;
  std::vector<Reply> indexes;
  const auto add = [&](Index index) {
    indexes.push_back(Reply::integer(static_cast<std::int64_t>(std::min(index, commit).value)));
  };
  add(commit);
  for (const PeerStatus& peer : leader.peers()) add(peer.match);
  return Reply::array(std::move(indexes));
}

}  // namespace

void change_members(const Now& now, Protocol& protocol, WaitingClients& clients,
                    const ConfigurationChange& change, std::unique_ptr<Responder> responder) {
  const ProposeResult result = protocol.change(now, change);
  if (const auto* at = std::get_if<Proposed>(&result)) {
    clients.writes.add(*at, std::move(responder));
  } else {
    responder->reply(not_proposed(result, protocol.status().leader));
  }
}

ClientReply transfer_leadership(const Now& now, Protocol& protocol, const WaitingClients& clients,
                                NodeId target) {
  if (!target) target = best_successor(protocol);
  ClientReply answer = clients.not_leader();
  if (target && protocol.transfer(now, target)) answer.status = ClientReply::Status::kOk;
  return answer;
}

ClientReply group_status(const Protocol& protocol, const WaitingClients& clients,
                         bool own_term_applied) {
  const ProtocolStatus status = protocol.status();
  ClientReply answer = clients.not_leader();
  answer.status = ClientReply::Status::kOk;
  answer.term = status.term;
  answer.index = status.applied;
  if (status.role == Role::kLeader) {
    // Before that, a leader does not know what is committed.
    answer.reply = own_term_applied ? committed_at_members(protocol) : Reply::array({});
  }
  return answer;
}

}  // namespace synchrodb
