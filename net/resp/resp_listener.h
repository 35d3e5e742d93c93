// Accepts Redis clients on sockets, plain or through TLS, and hands them to the RespServer.
#pragma once

#include <kj/async-io.h>

#include <cstddef>

#include "engine/server/clients/resp_server.h"
#include "net/loop/loop.h"
#include "net/loop/socket_watch.h"
#include "net/tls/renewable_tls.h"

namespace synchrodb::net {

class RespListener {
 public:
  // All outlive the listener.
  RespListener(Loop& loop, RespServer& server, const NetworkSettings& settings)
      : loop_(loop), server_(server), settings_(settings), sockets_(loop, settings.io_uring) {}

  // Accepts connections until the fiber is cancelled. `tls`: null, or what the clients of this port
  // speak; it outlives the listener. `forwards`: they are never redirected.
  void serve(kj::Own<kj::ConnectionReceiver> port, RenewableTls* tls, bool forwards);

  bool uses_io_uring() const { return sockets_.uses_ring(); }

 private:
  void start(kj::Own<kj::AsyncIoStream> stream, RenewableTls* tls, bool forwards);
  void serve_connection(kj::Own<kj::AsyncIoStream> stream, RenewableTls* tls, bool forwards);
  kj::Own<kj::AsyncIoStream> secure(kj::Own<kj::AsyncIoStream> stream, RenewableTls& tls);

  Loop& loop_;
  RespServer& server_;
  const NetworkSettings& settings_;
  SocketWatch sockets_;
  std::size_t handshakes_ = 0;  // under way
};

}  // namespace synchrodb::net
