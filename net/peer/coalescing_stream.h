// A stream under Cap'n Proto RPC that gathers what an event-loop turn writes into one system call.
#pragma once

#include <kj/async-io.h>
#include <kj/timer.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <string_view>
#include <utility>
#include <vector>

#include "net/peer/acknowledgement.h"

namespace synchrodb::net {

// Cap'n Proto 0.9 writes each message by itself, and reads each one in two steps. Here all messages
// of a turn leave in one write, and reads go ahead into a buffer. Backpressure: a writer waits once
// more than kHighWater bytes are queued.
class CoalescingStream final : public kj::AsyncIoStream {
 public:
  // So much input can be looked at in place. Larger messages are read into their own memory.
  static constexpr std::size_t kMostBuffered = 32 * 1024;

  // If `inner` has a descriptor, what is written to it must go there unchanged: not so with TLS.
  explicit CoalescingStream(kj::Own<kj::AsyncIoStream> inner);

  // From now on what nobody waits for (acknowledgement.h) travels with what is sent next, or leaves
  // by itself after kPatience or once kMostUnacknowledged bytes have come: each message to a peer
  // would wake it a second time otherwise. `timer` outlives this.
  void hold_acknowledgements(kj::Timer& timer) { hold(is_acknowledgement, timer); }
  // The same for Finish messages alone: for a client, whose Returns pace its watches.
  void hold_finishes(kj::Timer& timer) { hold(is_finish, timer); }

  // Called whenever another part of a large message has arrived: all that is sent behind it waits,
  // signs of life, too. Must not end the stream.
  void on_long_input(std::function<void()> heard) { heard_ = std::move(heard); }

  // Reading fails once more than `bytes` have come from now on, until the limit is lifted: for a
  // stranger, whose messages may be as large as it says.
  void limit_input(std::size_t bytes) { allowance_ = bytes; }
  void lift_input_limit() { allowance_ = kNoLimit; }

  // What has arrived and has not been read or skipped; valid until the next read.
  std::string_view buffered() const {
    return {ahead_.asChars().begin() + ahead_begin_, ahead_end_ - ahead_begin_};
  }
  void skip(std::size_t bytes);
  // Waits until more is buffered, where at most kMostBuffered bytes are; false: the input has
  // ended.
  kj::Promise<bool> read_ahead();

  // Writing without promises: queued bytes leave with flush_now() at the latest, in order with what
  // is written. False: the stream is backed up or broken, and the caller waits for when_writable(),
  // which fails if it is broken.
  void queue(std::string_view bytes);
  bool flush_now();
  kj::Promise<void> when_writable();

  kj::Promise<std::size_t> tryRead(void* buffer, std::size_t least, std::size_t most) override;
  kj::Promise<void> write(const void* bytes, std::size_t size) override;
  kj::Promise<void> write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) override;
  kj::Promise<void> whenWriteDisconnected() override { return inner_->whenWriteDisconnected(); }
  void shutdownWrite() override { inner_->shutdownWrite(); }
  void abortRead() override { inner_->abortRead(); }
  void getsockopt(int level, int option, void* value, kj::uint* length) override {
    inner_->getsockopt(level, option, value, length);
  }
  void setsockopt(int level, int option, const void* value, kj::uint length) override {
    inner_->setsockopt(level, option, value, length);
  }
  kj::Maybe<int> getFd() const override { return inner_->getFd(); }

 private:
  static constexpr std::size_t kHighWater = 1 << 20;
  static constexpr std::size_t kReadAhead = 2 * kMostBuffered;
  // Of a large message, at least so much is read at once.
  static constexpr std::size_t kPart = 16 * 1024;
  // Longer than from one heartbeat to the next, at the defaults.
  static constexpr kj::Duration kPatience = 100 * kj::MILLISECONDS;
  // Less than the window of a streaming call, whose sender waits when it is full.
  static constexpr std::size_t kMostUnacknowledged = 16 * 1024;
  static constexpr std::size_t kNoLimit = std::numeric_limits<std::size_t>::max();

  using MessageTest = bool (*)(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>>);

  void hold(MessageTest is_held, kj::Timer& timer) {
    is_held_ = is_held;
    timer_ = &timer;
  }
  kj::Promise<std::size_t> read_in_parts(kj::byte* to, std::size_t have, std::size_t least,
                                         std::size_t most);
  void account(std::size_t read);
  bool may_wait(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> message) const;
  bool writable() const { return !broken_ && queued_.size() < kHighWater; }
  void flush_later();
  void flush_this_turn();
  kj::Promise<void> flush();
  std::size_t send_directly(std::string_view bytes);
  void fail();

  kj::Own<kj::AsyncIoStream> inner_;
  kj::Array<kj::byte> ahead_;
  std::size_t ahead_begin_ = 0;
  std::size_t ahead_end_ = 0;
  std::size_t allowance_ = kNoLimit;
  std::vector<kj::byte> queued_;
  std::vector<kj::byte> leaving_;
  std::size_t unacknowledged_ = 0;  // read since the last flush
  MessageTest is_held_ = nullptr;
  kj::Timer* timer_ = nullptr;
  std::function<void()> heard_;
  enum class Flush : std::uint8_t { kNone, kScheduled, kUnderWay } flush_ = Flush::kNone;
  bool urgent_ = false;  // something in the queue may not wait
  bool broken_ = false;
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> waiting_;  // for room
  bool held_ = false;
  kj::Promise<void> patience_ = nullptr;
  kj::Promise<void> flusher_ = nullptr;  // these last: they refer to all of the above
};

}  // namespace synchrodb::net
