#include "engine/router/status.h"

#include <memory>
#include <utility>

namespace synchrodb {

Result<ClientReply> ask_status(Fibers& fibers, Transport& transport, NodeId node, GroupId group,
                               Instant deadline, NodeId behind) {
  ClientRequest request;
  request.kind = ClientRequest::Kind::kStatus;
  request.group = group;
  request.target = behind;
  return transport.call_and_wait(fibers, node, std::move(request), deadline);
}

void relay_status(Transport& transport, ClientRequest request, Instant deadline,
                  std::shared_ptr<Responder> responder) {
  const NodeId target = std::exchange(request.target, NodeId{});
  transport.call(target, std::move(request), deadline,
                 [responder = std::move(responder)](Result<ClientReply> reply) {
                   responder->reply(reply ? std::move(reply).value() : ClientReply{});
                 });
}

}  // namespace synchrodb
