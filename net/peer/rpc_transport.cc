#include "net/peer/rpc_transport.h"

#include <kj/debug.h>

#include <algorithm>
#include <utility>

#include "engine/env/sync.h"
#include "engine/server/peers/local_call.h"
#include "engine/wire/codec.h"
#include "net/loop/refusal.h"
#include "net/peer/link.h"
#include "net/peer/peer_service.h"

namespace synchrodb::net {
namespace {

constexpr Duration kDeadlineLook = milliseconds(10);
constexpr Duration kLookAtWaits = milliseconds(500);

// Beyond their limit they are lost, as messages may be.
struct EarlyFrames {
  static constexpr std::size_t kMostBytes = std::size_t{1} << 20;

  void add(std::string_view frame) {
    bytes += frame.size();
    if (bytes <= kMostBytes) frames.emplace_back(frame);
  }

  std::vector<std::string> frames;
  std::size_t bytes = 0;
};

}  // namespace

// ---- Connections -------------------------------------------------------------------------------

RpcTransport::RpcTransport(Loop& loop, const PeerDialer& dialer, ClusterIdentity& identity,
                           AddressBook& book, RandomStream& random, TransportOptions options)
    : loop_(loop),
      dialer_(dialer),
      identity_(identity),
      book_(book),
      random_(random),
      options_(options) {}

RpcTransport::~RpcTransport() = default;

RpcTransport::Link& RpcTransport::link_to(const NodeAddress& address) {
  std::unique_ptr<Link>& link = links_[address.node];
  if (link == nullptr) {
    link = std::make_unique<Link>(address.node, identity_.node < address.node, loop_);
    link->fiber = loop_.spawn("peer link", [this, one = link.get()] { run_link(*one); });
  }
  return *link;
}

bool RpcTransport::learn(const std::vector<NodeAddress>& addresses) {
  bool news = false;
  for (const NodeAddress& address : addresses) {
    if (address.node == identity_.node) continue;
    news = book_.learn(address) || news;
    Link& link = link_to(address);
    if (std::exchange(link.forgotten, false)) link.closed.set();
  }
  return news;
}

bool RpcTransport::learn(wire::Hello::Reader hello) {
  const bool news = book_.learn_folder(NodeId{hello.getNode()}, folder_of(hello));
  return learn(addresses_of(hello)) || news;
}

void RpcTransport::forget(NodeId node) {
  const auto it = links_.find(node);
  if (it == links_.end()) return;
  Link& link = *it->second;
  link.forgotten = true;
  link.give_up_back();
  link.closed.set();
}

bool RpcTransport::connected(NodeId node) const {
  const auto it = links_.find(node);
  return it != links_.end() && it->second->up();
}

void RpcTransport::set_fault(NodeId peer, LinkFault fault) {
  for (const auto& [node, link] : links_) {
    if (!peer || peer == node) link->fault = fault;
  }
}

void RpcTransport::run_link(Link& link) {
  Duration pause = options_.reconnect_min;
  while (true) {
    if (link.forgotten) {
      link.closed.wait();
      continue;
    }
    std::string failure;
    try {
      connect(link);
      pause = options_.reconnect_min;
      link.closed.wait();
      failure = std::exchange(link.lost, "");
    } catch (const kj::Exception& exception) {
      failure = words_of(exception);
    }
    link.disconnect();
    abandon_waits(link.node);
    schedule_flush();  // what waits for the other's connection
    if (!failure.empty() && on_refused) on_refused(link.node, failure);
    sleep_until(loop_, monotonic_now() + pause / 2 + random_.between(Duration{}, pause / 2));
    pause = std::min(pause * 2, options_.reconnect_max);
  }
}

void RpcTransport::connect(Link& link) {
  const NodeAddress* address = book_.find(link.node);
  require(address != nullptr, "no address is known");
  link.connection = std::make_unique<Link::Connection>(
      dialer_.dial(address->rpc, options_.connect_timeout), loop_.timer());
  link.connection->stream.on_long_input([this, node = link.node] { heard(node); });
  capnp::MallocMessageBuilder message;
  auto vat = message.initRoot<capnp::rpc::twoparty::VatId>();
  vat.setSide(capnp::rpc::twoparty::Side::SERVER);
  shake_hands(link, link.connection->system.bootstrap(vat).castAs<wire::Node>());
  link.calls->add(link.connection->network.onDisconnect().then([&link] { link.closed.set(); }));
  ++counters_.connects;
  schedule_flush();
}

void RpcTransport::shake_hands(Link& link, wire::Node::Client node) {
  auto request = node.peerRequest();
  write_hello(request.initHello(), identity_, link.node, book_);
  request.setBack(peer_service(link.node));
  request.setReadsFrames(options_.one_way_frames);
  const std::shared_ptr<FrameChannel>& frames = link.connection->frames;
  // Frames may come before the answer's hello has been checked, and count only afterwards.
  const auto early = std::make_shared<EarlyFrames>();
  if (options_.one_way_frames) frames->on_frame([early](std::string_view one) { early->add(one); });
  const auto patience = options_.connect_timeout.ns * kj::NANOSECONDS;
  auto response = loop_.await(loop_.timer().timeoutAfter(patience, request.send().dropPipeline()));
  const auto hello = response.getHello();
  const Result<> checked = check_hello(hello, identity_, link.node, book_);
  if (!checked) refuse(checked.error().message);
  bool news = learn(hello);
  if (identity_.cluster.empty() && hello.getCluster().size() == 16) {
    identity_.cluster.assign(reinterpret_cast<const char*>(hello.getCluster().begin()), 16);
    news = true;
  }
  read_frames(link.node, *frames);
  link.peer = PeerRoute{response.getPeer(), response.getReadsFrames() ? frames : nullptr};
  if (news && on_learned) on_learned();
  if (on_accepted) on_accepted(link.node);
  for (const std::string& frame : early->frames) receive(link.node, frame);
}

// ---- Requests ----------------------------------------------------------------------------------

void RpcTransport::call(NodeId to, ClientRequest request, Instant deadline, Done done) {
  const std::uint64_t id = ++last_call_;
  Calls& calls = request.kind == ClientRequest::Kind::kWait ? waits_ : calls_;
  calls.insert_or_assign(id, Call{std::move(done), deadline, to, request.group, request.kind});
  watch_deadlines();
  if (to == identity_.node) return call_locally(std::move(request), id);
  const auto it = links_.find(to);
  if (it == links_.end() || !it->second->up()) {
    return finish(id, Error{ErrorCode::kUnavailable, "not connected"});
  }
  if (!fits_frame(request)) {
    return finish(id, Error{ErrorCode::kUnavailable, "larger than a frame may be"});
  }
  Link& link = *it->second;
  if (loses(link)) return;
  if (link.fault.delay == Duration{}) return call_remotely(link, request, id);
  // It leaves even if its caller has given up by then: a network would deliver it, too.
  link.delayed.add(delay_to(to).then([this, &link, id, late = std::move(request)] {
    if (!link.up()) return finish(id, Error{ErrorCode::kUnavailable, "not connected"});
    call_remotely(link, late, id);
  }));
}

Result<ClientReply> RpcTransport::call_and_wait(Fibers& fibers, NodeId to, ClientRequest&& request,
                                                Instant deadline) {
  if (to != identity_.node || handler_ == nullptr) {
    return Transport::call_and_wait(fibers, to, std::move(request), deadline);
  }
  return call_handler(loop_, *handler_, std::move(request), deadline, at_work);
}

void RpcTransport::call_locally(ClientRequest request, std::uint64_t id) {
  class Local final : public Responder {
   public:
    Local(RpcTransport& transport, std::uint64_t call) : transport_(transport), call_(call) {}
    void reply(ClientReply&& reply) override { transport_.finish(call_, std::move(reply)); }
    bool wanted() const override {
      return transport_.waits_.contains(call_) || transport_.calls_.contains(call_);
    }

   private:
    RpcTransport& transport_;
    std::uint64_t call_;
  };
  if (handler_ == nullptr) {
    return finish(id, Error{ErrorCode::kUnavailable, "this node does not serve yet"});
  }
  handler_->on_request(std::move(request), std::make_unique<Local>(*this, id));
}

void RpcTransport::call_remotely(Link& link, const ClientRequest& request, std::uint64_t id) {
  const std::string frame = encode_frame(request);
  const bool over_back = link.requests_over_back();
  auto remote =
      link.way(over_back).service.requestRequest(capnp::MessageSize{frame.size() / 8 + 16, 0});
  remote.setFrame(
      capnp::Data::Reader(reinterpret_cast<const kj::byte*>(frame.data()), frame.size()));
  kj::TaskSet& calls = over_back ? link.calls_over_back : *link.calls;
  calls.add(remote.send().then(
      [this, id](capnp::Response<wire::Peer::RequestResults>&& response) {
        const auto bytes = response.getFrame();
        finish(id,
               decode_reply_frame({reinterpret_cast<const char*>(bytes.begin()), bytes.size()}));
      },
      [this, id](kj::Exception&& exception) {
        finish(id, Error{ErrorCode::kTimeout, words_of(exception)});
      }));
}

void RpcTransport::finish(std::uint64_t id, Result<ClientReply> result) {
  Calls& calls = calls_.contains(id) ? calls_ : waits_;
  const auto found = calls.find(id);
  if (found == calls.end()) return;  // its deadline came first
  const Done done = std::move(found->second.done);
  calls.erase(found);
  done(std::move(result));
}

// One fiber for all calls, which looks at those that are under way every moment: they are few, and
// an order of their deadlines would cost each of the many that are answered in time.
void RpcTransport::watch_deadlines() {
  if (std::exchange(watching_deadlines_, true)) return;
  loop_.spawn("call deadlines", [this] {
    while (!calls_.empty() || !waits_.empty()) {
      const Instant next = give_up_overdue(calls_);
      if (const Instant now = monotonic_now(); now >= next_look_at_waits_) {
        next_look_at_waits_ = now + kLookAtWaits;
        give_up_overdue(waits_);
      }
      sleep_until(loop_, std::min(next, monotonic_now() + kDeadlineLook));
    }
    watching_deadlines_ = false;
  });
}

// The next deadline.
Instant RpcTransport::give_up_overdue(Calls& calls) {
  const Instant now = monotonic_now();
  Instant next = kNever;
  std::vector<std::uint64_t> overdue;
  for (auto& [id, call] : calls) {
    if (call.to == identity_.node && at_work && at_work(call.group)) {
      call.deadline = std::max(call.deadline, now + kTimeAfterWork);
    }
    if (call.deadline <= now) {
      overdue.push_back(id);
    } else {
      next = std::min(next, call.deadline);
    }
  }
  give_up(overdue, "no answer in time");
  return next;
}

void RpcTransport::abandon_requests(GroupId group, NodeId leader) {
  std::vector<std::uint64_t> in_vain;
  const auto look_at = [&](std::uint64_t id, const Call& call) {
    const bool for_the_leader =
        call.kind == ClientRequest::Kind::kWrite || call.kind == ClientRequest::Kind::kWait ||
        call.kind == ClientRequest::Kind::kRead || call.kind == ClientRequest::Kind::kLeaseRead;
    const bool elsewhere = call.to != leader && call.to != identity_.node;
    if (for_the_leader && elsewhere && call.group == group) in_vain.push_back(id);
  };
  for (const auto& [id, call] : calls_) look_at(id, call);
  for (const auto& [id, call] : waits_) look_at(id, call);
  give_up(in_vain, "another node leads by now");
}

void RpcTransport::abandon_waits(NodeId node) {
  std::vector<std::uint64_t> in_vain;
  for (const auto& [id, call] : waits_) {
    if (call.to == node) in_vain.push_back(id);
  }
  give_up(in_vain, "the connection has ended");
}

void RpcTransport::give_up(const std::vector<std::uint64_t>& calls, const char* why) {
  for (const std::uint64_t id : calls) finish(id, Error{ErrorCode::kTimeout, why});
}

wire::Peer::Client RpcTransport::peer_service(NodeId from) {
  return kj::heap<PeerService>(*this, from);
}

}  // namespace synchrodb::net
