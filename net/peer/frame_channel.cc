#include "net/peer/frame_channel.h"

#include <kj/debug.h>

#include "engine/wire/frame.h"
#include "net/loop/refusal.h"

namespace synchrodb::net {
namespace {

kj::Exception cut_short() {
  return KJ_EXCEPTION(DISCONNECTED, "the connection ended in the middle of a message");
}

}  // namespace

// No descriptors come over TCP, and the scratch space is only an offer.
FrameChannel::Incoming FrameChannel::tryReadMessage(kj::ArrayPtr<kj::AutoCloseFd>,
                                                    capnp::ReaderOptions options,
                                                    kj::ArrayPtr<capnp::word>) {
  return next_rpc_message(options);
}

// Hands on the frames that come before it.
FrameChannel::Incoming FrameChannel::next_rpc_message(capnp::ReaderOptions options) {
  while (true) {
    const std::string_view input = stream_.buffered();
    if (input.size() < kFrameMagic.size()) return after_more_input(options);
    if (!receiver_ || !input.starts_with(kFrameMagic)) return rpc_.tryReadMessage({}, options);
    if (input.size() < kFrameHeaderBytes) return after_more_input(options);
    const Result<std::size_t> size = frame_size(input);
    if (!size) return refusal(size.error().message);
    if (input.size() < size.value()) {
      return size.value() <= CoalescingStream::kMostBuffered
                 ? after_more_input(options)
                 : after_large_frame(size.value(), options);
    }
    receiver_(input.substr(0, size.value()));
    stream_.skip(size.value());
  }
}

FrameChannel::Incoming FrameChannel::after_more_input(capnp::ReaderOptions options) {
  return stream_.read_ahead().then([this, options](bool more) -> Incoming {
    if (more) return next_rpc_message(options);
    if (!stream_.buffered().empty()) return cut_short();
    return kj::Maybe<capnp::MessageReaderAndFds>(nullptr);
  });
}

FrameChannel::Incoming FrameChannel::after_large_frame(std::size_t size,
                                                       capnp::ReaderOptions options) {
  kj::Array<char> memory = kj::heapArray<char>(size);
  kj::Promise<std::size_t> reading = stream_.tryRead(memory.begin(), size, size);
  return reading.then([this, options, frame = kj::mv(memory)](std::size_t read) -> Incoming {
    if (read < frame.size()) return cut_short();
    receiver_({frame.begin(), frame.size()});
    return next_rpc_message(options);
  });
}

}  // namespace synchrodb::net
