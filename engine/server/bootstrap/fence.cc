#include "engine/server/bootstrap/fence.h"

#include <utility>

namespace synchrodb {

bool Fence::send(PeerMessage message) {
  return !closed() && transport_.send(std::move(message));
}

void Fence::call(NodeId to, ClientRequest request, Instant deadline, Done done) {
  transport_.call(to, std::move(request), deadline, std::move(done));
}

void Fence::serve(PeerHandler* handler) {
  handler_ = handler;
  transport_.serve(handler != nullptr ? this : nullptr);
}

void Fence::on_message(PeerMessage message) {
  if (!closed()) handler_->on_message(std::move(message));
}

void Fence::on_sign_of_life(NodeId from) {
  if (!closed()) handler_->on_sign_of_life(from);
}

void Fence::on_request(ClientRequest&& request, std::unique_ptr<Responder> responder) {
  if (!closed()) return handler_->on_request(std::move(request), std::move(responder));
  ClientReply refusal;
  refusal.status = ClientReply::Status::kRefused;
  refusal.why = why_;
  responder->reply(std::move(refusal));
}

}  // namespace synchrodb
