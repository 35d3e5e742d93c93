#include "net/bootstrap/greeting.h"

#include <capnp/rpc-twoparty.h>
#include <kj/debug.h>

#include <utility>

#include "net/loop/refusal.h"
#include "net/peer/coalescing_stream.h"

namespace synchrodb::net {
namespace {

Error failure(const kj::Exception& exception) {
  switch (exception.getType()) {
    case kj::Exception::Type::OVERLOADED:  // as KJ calls a time-out
      return {ErrorCode::kTimeout, "it does not answer"};
    case kj::Exception::Type::FAILED:
      return {ErrorCode::kInvalid, words_of(exception)};
    default:
      return {ErrorCode::kUnavailable, words_of(exception)};
  }
}

Result<Greeting> take(wire::Hello::Reader hello, const ClusterIdentity& self,
                      const AddressBook& book, NodeId expected) {
  if (const Result<> checked = check_hello(hello, self, expected, book); !checked) {
    return checked.error();
  }
  const auto cluster = hello.getCluster();
  return Greeting{NodeId{hello.getNode()},
                  {reinterpret_cast<const char*>(cluster.begin()), cluster.size()},
                  folder_of(hello),
                  addresses_of(hello)};
}

}  // namespace

Result<Greeting> greet(Loop& loop, const PeerDialer& dialer, const std::string& address,
                       const ClusterIdentity& self, const AddressBook& book, NodeId expected,
                       const GreetingPatience& patience) {
  kj::Own<kj::AsyncIoStream> plain;
  try {
    plain = dialer.connect(address, patience.connect);
  } catch (const kj::Exception& exception) {
    return Error{ErrorCode::kUnavailable, words_of(exception)};
  }
  try {
    CoalescingStream stream(dialer.secure(kj::mv(plain), address, patience.answer));
    capnp::TwoPartyVatNetwork network(stream, capnp::rpc::twoparty::Side::CLIENT);
    auto system = capnp::makeRpcClient(network);
    capnp::MallocMessageBuilder message;
    auto vat = message.initRoot<capnp::rpc::twoparty::VatId>();
    vat.setSide(capnp::rpc::twoparty::Side::SERVER);
    auto request = system.bootstrap(vat).castAs<wire::Node>().peerRequest();
    write_hello(request.initHello(), self, expected, book);
    auto response = loop.await(loop.timer().timeoutAfter(patience.answer.ns * kj::NANOSECONDS,
                                                         request.send().dropPipeline()));
    return take(response.getHello(), self, book, expected);
  } catch (const kj::Exception& exception) {
    return failure(exception);
  }
}

}  // namespace synchrodb::net
