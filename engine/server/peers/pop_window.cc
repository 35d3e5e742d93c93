#include "engine/server/peers/pop_window.h"

namespace synchrodb {
namespace {

// A node that was heard this recently gets any number of elements, so a busy one is never asked.
constexpr Duration kRecentlyHeard = milliseconds(5);
// The clients of other nodes wait behind a silent node's for this long at most. A node that is only
// slow loses nothing by it: its clients ask again, and regain their places.
constexpr Duration kPingTimeout = milliseconds(250);

}  // namespace

class PopWindow::GuardedResponder final : public Responder {
 public:
  GuardedResponder(PopWindow& window, NodeId node, std::unique_ptr<Responder> responder)
      : window_(window), node_(node), responder_(std::move(responder)) {
    max_elements = responder_->max_elements;
  }

  void reply(ClientReply&& reply) override { responder_->reply(std::move(reply)); }
  bool wanted() const override { return responder_->wanted(); }
  Presence reserve_delivery() override { return window_.reserve(node_); }

 private:
  PopWindow& window_;
  NodeId node_;
  std::unique_ptr<Responder> responder_;
};

Responder::Presence PopWindow::reserve(NodeId node) {
  const Instant now = links_.now();
  const Instant heard = links_.last_heard(node);
  Peer& peer = peers_[node];
  if (heard > peer.last_pop || now - heard <= kRecentlyHeard) {
    peer = {.last_pop = now};
    return Responder::Presence::kPresent;
  }
  if (peer.pinged == kNever) {
    peer.pinged = now;
    links_.ping(node, now + kPingTimeout);
  }
  return now - peer.pinged < kPingTimeout ? Responder::Presence::kInDoubt
                                          : Responder::Presence::kAbsent;
}

std::unique_ptr<Responder> PopWindow::guard(NodeId node, std::unique_ptr<Responder> responder) {
  return std::make_unique<GuardedResponder>(*this, node, std::move(responder));
}

}  // namespace synchrodb
