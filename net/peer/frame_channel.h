// One-way frames (engine/wire/frame.h) between the RPC messages of a connection.
#pragma once

#include <capnp/serialize-async.h>

#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>

#include "net/peer/coalescing_stream.h"

namespace synchrodb::net {

// Cap'n Proto RPC has no call without an answer: each costs a Call, a Return and a Finish at both
// ends. Messages of consensus need no answer, so they travel as they are, and the RPC system, which
// reads and writes through this class, never sees them. A frame's magic tells it from an RPC
// message, which begins with a count of segments that is far smaller.
class FrameChannel final : public capnp::MessageStream {
 public:
  // The bytes are valid during the call, and only their length has been checked. It must not end
  // the connection.
  using Receiver = std::function<void(std::string_view frame)>;

  // `stream` outlives this.
  explicit FrameChannel(CoalescingStream& stream) : stream_(stream), rpc_(stream) {}

  // Until this is called a frame ends the connection, as any malformed RPC message does. A frame
  // with a bad header always does: nothing behind it can be found.
  void on_frame(Receiver receiver) { receiver_ = std::move(receiver); }

  // Only to a peer that has said that it reads frames. They leave with flush() at the latest.
  void send(std::string_view frame) { stream_.queue(frame); }
  // False if the connection is backed up or broken; when_writable() then tells when, or that not.
  bool flush() { return stream_.flush_now(); }
  kj::Promise<void> when_writable() { return stream_.when_writable(); }

  kj::Promise<kj::Maybe<capnp::MessageReaderAndFds>> tryReadMessage(
      kj::ArrayPtr<kj::AutoCloseFd> fd_space, capnp::ReaderOptions options,
      kj::ArrayPtr<capnp::word> scratch) override;
  kj::Promise<void> writeMessage(
      kj::ArrayPtr<const int> fds,
      kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>> segments) override {
    return rpc_.writeMessage(fds, segments);
  }
  kj::Promise<void> writeMessages(
      kj::ArrayPtr<kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>>> messages) override {
    return rpc_.writeMessages(messages);
  }
  kj::Maybe<int> getSendBufferSize() override { return rpc_.getSendBufferSize(); }
  kj::Promise<void> end() override { return rpc_.end(); }

 private:
  using Incoming = kj::Promise<kj::Maybe<capnp::MessageReaderAndFds>>;

  Incoming next_rpc_message(capnp::ReaderOptions options);
  Incoming after_more_input(capnp::ReaderOptions options);
  Incoming after_large_frame(std::size_t size, capnp::ReaderOptions options);

  CoalescingStream& stream_;
  capnp::AsyncIoMessageStream rpc_;
  Receiver receiver_;
};

}  // namespace synchrodb::net
