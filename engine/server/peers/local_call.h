// A request to the node's own handler, by a fiber that waits for the reply. Most requests are such,
// and they need none of the transport's bookkeeping: the call lives on the fiber's stack.
#pragma once

#include <functional>

#include "engine/env/transport.h"
#include "net/loop/loop.h"

namespace synchrodb::net {

// What waited for the end of a long command has so long to be answered.
inline constexpr Duration kTimeAfterWork = seconds(1);

// Parks until the reply is there, or fails with kTimeout at the deadline, which is put off as
// RpcTransport::at_work says.
Result<ClientReply> call_handler(Loop& loop, PeerHandler& handler, ClientRequest&& request,
                                 Instant deadline, const std::function<bool(GroupId)>& at_work);

}  // namespace synchrodb::net
