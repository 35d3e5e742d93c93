#include "net/peer/acknowledgement.h"

#include <capnp/rpc.capnp.h>
#include <capnp/serialize.h>

namespace synchrodb::net {
namespace {

constexpr std::size_t kMostBytes = 128;  // larger ones have results, and are not worth a look

bool has_no_results(capnp::rpc::Return::Reader answer) {
  return answer.isResults() && answer.getResults().getContent().targetSize().wordCount == 0;
}

bool is_small_and(bool (*test)(capnp::rpc::Message::Reader),
                  kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> message) {
  if (message.size() != 2 || message[1].size() > kMostBytes) return false;
  const kj::ArrayPtr<const capnp::word> segment(
      reinterpret_cast<const capnp::word*>(message[1].begin()),
      message[1].size() / sizeof(capnp::word));
  capnp::SegmentArrayMessageReader reader(kj::arrayPtr(&segment, 1));
  return test(reader.getRoot<capnp::rpc::Message>());
}

}  // namespace

bool is_acknowledgement(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> message) {
  const auto acknowledges = [](capnp::rpc::Message::Reader root) {
    return root.isFinish() || (root.isReturn() && has_no_results(root.getReturn()));
  };
  return is_small_and(acknowledges, message);
}

bool is_finish(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> message) {
  return is_small_and([](capnp::rpc::Message::Reader root) { return root.isFinish(); }, message);
}

}  // namespace synchrodb::net
