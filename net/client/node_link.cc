#include "net/client/node_link.h"

#include <utility>

#include "net/client/kj_conversions.h"
#include "net/peer/coalescing_stream.h"

namespace synchrodb::net {

namespace {

// Of an answer: a transaction may read more than a thousand values of several megabytes. Cap'n
// Proto's own limit of 64 MiB would end the connection instead.
capnp::ReaderOptions generous_reader() {
  capnp::ReaderOptions options;
  options.traversalLimitInWords = std::uint64_t{1} << 31;
  return options;
}

// The calls of one turn share a write, with the Finish messages of earlier ones.
kj::Own<kj::AsyncIoStream> coalescing(kj::Own<kj::AsyncIoStream> open, kj::Timer& timer) {
  auto stream = kj::heap<CoalescingStream>(kj::mv(open));
  stream->hold_finishes(timer);
  return stream;
}

std::vector<std::string> addresses_of(const std::vector<Destination>& nodes) {
  std::vector<std::string> addresses;
  addresses.reserve(nodes.size());
  for (const Destination& node : nodes) addresses.push_back(node.text());
  return addresses;
}

}  // namespace

NodeLink::Connection::Connection(kj::Own<kj::AsyncIoStream> open, kj::Timer& timer)
    : stream(coalescing(kj::mv(open), timer)),
      network(*stream, capnp::rpc::twoparty::Side::CLIENT, generous_reader()),
      rpc(capnp::makeRpcClient(network)) {}

wire::Node::Client NodeLink::Connection::node() {
  capnp::MallocMessageBuilder message;
  auto vat = message.initRoot<capnp::rpc::twoparty::VatId>();
  vat.setSide(capnp::rpc::twoparty::Side::SERVER);
  return rpc.bootstrap(vat).castAs<wire::Node>();
}

NodeLink::NodeLink(Dialer& dialer, std::vector<Destination> nodes, std::string user,
                   std::string password, kj::Duration patience)
    : dialer_(dialer),
      nodes_(std::move(nodes)),
      user_(std::move(user)),
      password_(std::move(password)),
      patience_(patience),
      choice_(addresses_of(nodes_), from_kj(patience),
              {.disconnect = [this] { current_ = nullptr; },
               .connect_beside = [this](std::size_t node) { connect_beside(node); }}) {}

kj::Promise<kj::Own<NodeLink::Connection>> NodeLink::get() {
  if (current_.get() != nullptr) return kj::addRef(*current_);
  if (!choice_.connecting()) connected_ = connect().fork();
  return connected_.addBranch().then([this]() -> kj::Promise<kj::Own<Connection>> {
    if (current_.get() == nullptr) return get();  // given up by another call already
    return kj::addRef(*current_);
  });
}

kj::Own<NodeLink::Connection> NodeLink::current() {
  return current_.get() != nullptr ? kj::addRef(*current_) : kj::Own<Connection>();
}

void NodeLink::connect_beside(std::size_t node) {
  moving_ = log_in(nodes_[node])
                .then([this, node](kj::Own<Connection> connection) {
                  connection->id = choice_.on_moved(node);
                  if (connection->id) current_ = kj::mv(connection);
                })
                .eagerlyEvaluate([](kj::Exception&&) {});  // forwarding goes on
}

kj::Promise<kj::Own<NodeLink::Connection>> NodeLink::log_in(const Destination& node) {
  auto login = dialer_.connect(node).then([this](kj::Own<kj::AsyncIoStream> stream) {
    auto connection = kj::refcounted<Connection>(kj::mv(stream), dialer_.timer());
    auto request = connection->node().databaseRequest();
    request.setPassword({reinterpret_cast<const kj::byte*>(password_.data()), password_.size()});
    request.setUser({reinterpret_cast<const kj::byte*>(user_.data()), user_.size()});
    auto sent = request.send();
    return sent.then([connection = kj::mv(connection)](auto&& response) mutable {
      connection->database = response.getDatabase();
      return kj::mv(connection);
    });
  });
  return dialer_.timer()
      .timeoutAfter(patience_, kj::mv(login))
      .catch_([this,
               address = node.text()](kj::Exception&& failure) -> kj::Promise<kj::Own<Connection>> {
        const bool timed_out = failure.getType() == kj::Exception::Type::OVERLOADED;
        if (!timed_out || !dialer_.resolver().is_pending(address)) return kj::mv(failure);
        return kj::Exception(kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__,
                             kj::str("the DNS lookup of ", address.c_str(), " is slow"));
      });
}

kj::Promise<void> NodeLink::connect() {
  // Slow lookups then take their time together, not one after the other.
  for (const Destination& node : nodes_) dialer_.resolver().prefetch(node.text());
  return log_in(nodes_[choice_.begin_connecting()])
      .then(
          [this](kj::Own<Connection> connection) {
            connection->id = choice_.on_connected();
            current_ = kj::mv(connection);
          },
          [this](kj::Exception&& exception) {
            choice_.on_not_connected(failure_of(exception));
            kj::throwFatalException(kj::mv(exception));
          });
}

}  // namespace synchrodb::net
