// What stands between a node and the others while it must not take part: of a cluster that it may
// not vote in, it hears nothing, and nobody hears of it.
#pragma once

#include <memory>
#include <string>

#include "engine/env/transport.h"

namespace synchrodb {

class Fence final : public Transport, public PeerHandler {
 public:
  // What the node sends goes to `transport`, which outlives the fence, and what comes from there to
  // the node, as long as the fence is open.
  explicit Fence(Transport& transport) : transport_(transport) {}

  // From now on messages are lost both ways, and requests are refused: nothing is executed. Empty:
  // all pass again.
  void close(std::string why) {
    if (!for_good_) why_ = std::move(why);
  }
  // The same, and nothing opens it again.
  void close_for_good(std::string why) {
    close(std::move(why));
    for_good_ = true;
  }
  bool closed() const { return !why_.empty(); }
  const std::string& why() const { return why_; }

  bool send(PeerMessage message) override;
  void call(NodeId to, ClientRequest request, Instant deadline, Done done) override;
  void serve(PeerHandler* handler) override;

  void on_message(PeerMessage message) override;
  void on_request(ClientRequest&& request, std::unique_ptr<Responder> responder) override;
  void on_sign_of_life(NodeId from) override;
  void on_unreachable(NodeId node) override { handler_->on_unreachable(node); }

 private:
  Transport& transport_;
  PeerHandler* handler_ = nullptr;
  std::string why_;
  bool for_good_ = false;
};

}  // namespace synchrodb
