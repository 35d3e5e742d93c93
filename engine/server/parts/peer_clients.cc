#include "engine/server/parts/peer_clients.h"

#include <map>
#include <memory>
#include <utility>

#include "engine/acl/user_commands.h"
#include "engine/env/knob.h"
#include "engine/placement/node_request.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {
namespace {

// A member that takes longer serves its clients no better.
const TimeKnob kMemberTimeout{"peer-clients-ms", seconds(1), milliseconds(2)};

std::optional<Reply> execute_for_member(const ServerParts& parts,
                                        const std::vector<std::string>& argv) {
  if (argv.size() != 2 || argv[0] != acl::kReadUsers)
    return parts.commands->execute_for_member(argv);
  const std::optional<acl::UserTable> table = acl::UserTable::decode(argv[1]);
  if (!table) return std::nullopt;
  parts.users->offer(*table);
  return Reply::ok();
}

}  // namespace

std::vector<Reply> ask_other_members(const ServerParts& parts,
                                     const std::vector<std::string>& argv) {
  struct Answers {
    explicit Answers(Fibers& fibers) : all_in(fibers) {}
    Event all_in;
    std::size_t open = 0;
    std::map<NodeId, Reply> told;
  };
  if (parts.meta_replica() == nullptr || parts.fence.closed()) return {};
  // Shared with the callbacks, which outlive this fiber if its client leaves.
  const auto answers = std::make_shared<Answers>(parts.host.fibers());
  const ClientRequest request = make_node_request(NodeRequest::kClients, encode_command(argv));
  for (const NodeId node : parts.meta_replica()->protocol().configuration().members()) {
    if (node == parts.identity.node) continue;
    ++answers->open;
    parts.transport.call(node, request, parts.host.now() + kMemberTimeout,
                         [answers, node](Result<ClientReply> answer) {
                           if (answer && answer.value().status == ClientReply::Status::kOk)
                             answers->told.emplace(node, std::move(answer.value().reply));
                           if (--answers->open == 0) answers->all_in.set();
                         });
  }
  while (answers->open > 0) answers->all_in.wait();
  std::vector<Reply> replies;
  for (auto& [node, reply] : answers->told) replies.push_back(std::move(reply));
  return replies;
}

void send_users_to_members(const ServerParts& parts) {
  ask_other_members(parts, {acl::kReadUsers, parts.users->known().table().encode()});
}

ClientReply answer_other_member(const ServerParts& parts, const ClientRequest& request) {
  const Result<Request> asked = decode(body_of(request));
  std::optional<Reply> reply;
  if (asked && asked.value().commands.size() == 1)
    reply = execute_for_member(parts, asked.value().commands.front());
  if (!reply) return node_refusal("this is no command about clients");
  ClientReply answer = node_reply({});
  answer.reply = *std::move(reply);
  return answer;
}

}  // namespace synchrodb
