#include "engine/client/status.h"

#include <memory>
#include <optional>
#include <utility>

#include "engine/env/sync.h"

namespace synchrodb {

Result<ClientReply> ask_status(Fibers& fibers, Transport& transport, NodeId node, GroupId group,
                               Instant deadline, NodeId behind) {
  struct Call {
    explicit Call(Fibers& its_fibers) : done(its_fibers) {}
    Event done;
    std::optional<Result<ClientReply>> reply;
  };
  // Shared with the callback, which may outlive this fiber when the fiber is cancelled.
  const auto call = std::make_shared<Call>(fibers);
  ClientRequest request;
  request.kind = ClientRequest::Kind::kStatus;
  request.group = group;
  request.target = behind;
  transport.call(node, std::move(request), deadline, [call](Result<ClientReply> reply) {
    call->reply.emplace(std::move(reply));
    call->done.set();
  });
  while (!call->reply) call->done.wait();
  return *std::move(call->reply);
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
