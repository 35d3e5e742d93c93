// Who has called a node's RPC port.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

namespace synchrodb::net {

class FrameChannel;

enum class Caller : std::uint8_t { kPeer, kOperator, kClient };

// Called once a caller has shown that it belongs here.
using Admit = std::function<void(Caller)>;

// The other end of a connection.
struct Visitor {
  bool vouched_for = false;  // it came by loopback, or showed a certificate
  Admit admitted;
  // CoalescingStream::on_long_input of the connection; may be empty.
  std::function<void(std::function<void()>)> on_long_input = {};
  // Of the connection, with which it expires; may be empty.
  std::weak_ptr<FrameChannel> frames = {};
};

}  // namespace synchrodb::net
