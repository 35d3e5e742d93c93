#include "net/resp/resp_listener.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "net/log/log.h"
#include "net/loop/refusal.h"
#include "net/resp/client_socket.h"
#include "net/resp/client_stream.h"
#include "net/resp/socket_names.h"
#include "net/tls/server_tls.h"

namespace synchrodb::net {

void RespListener::serve(kj::Own<kj::ConnectionReceiver> port, RenewableTls* tls, bool forwards) {
  while (true) {
    std::string failure;
    try {
      start(loop_.await(port->accept()), tls, forwards);
    } catch (const kj::Exception& exception) {
      failure = words_of(exception);
    }
    if (failure.empty()) continue;
    // Out of descriptors, say: things may be better in a moment.
    log_event(LogLevel::kWarning, "resp", "a connection was not accepted", {{"why", failure}});
    ++server_.counters().rejected;
    server_.host().sleep(milliseconds(10));
  }
}

void RespListener::start(kj::Own<kj::AsyncIoStream> stream, RenewableTls* tls, bool forwards) {
  if (!server_.accepting()) return;
  // In its own fiber from here on, so that a client that is gone already holds up no other.
  auto held = std::make_shared<kj::Own<kj::AsyncIoStream>>(kj::mv(stream));
  loop_.spawn("connection", [this, held, tls, forwards] {
    try {
      serve_connection(kj::mv(*held), tls, forwards);
    } catch (const kj::Exception& exception) {
      log_event(LogLevel::kDebug, "resp", "connection broke", {{"why", words_of(exception)}});
    }
  });
}

void RespListener::serve_connection(kj::Own<kj::AsyncIoStream> stream, RenewableTls* tls,
                                    bool forwards) {
  int fd = -1;  // of the socket beneath TLS, which does not tell it
  KJ_IF_MAYBE (found, stream->getFd()) fd = *found;
  const std::string_view refusal = server_.refusal(is_loopback_peer(*stream), handshakes_);
  if (!refusal.empty()) {
    // A client that expects TLS would not understand, and a handshake is more than it is owed.
    if (tls == nullptr) send_what_fits(fd, refusal);
    return;
  }
  ClientOrigin origin{peer_name(*stream), local_name(*stream), fd, tls != nullptr, forwards};
  origin.unix_socket = origin.local_address.empty();
  if (origin.unix_socket) {
    origin.address = origin.local_address = settings_.unixsocket + ":0";
  } else {
    set_up_client_socket(*stream, settings_.tcp_keepalive_s);
  }
  std::unique_ptr<ClientStream> client = tls != nullptr
                                             ? stream_of(loop_, secure(kj::mv(stream), *tls), fd)
                                             : plain_stream(sockets_, kj::mv(stream), origin.fd);
  server_.serve(std::move(client), std::move(origin));
}

kj::Own<kj::AsyncIoStream> RespListener::secure(kj::Own<kj::AsyncIoStream> stream,
                                                RenewableTls& tls) {
  ++handshakes_;
  KJ_DEFER(--handshakes_);
  const std::string peer = peer_name(*stream);
  try {
    return accept_tls(loop_, tls, kj::mv(stream));
  } catch (const kj::Exception& exception) {
    ++server_.counters().tls_failures;
    log_event(LogLevel::kInfo, "resp", "a TLS handshake failed",
              {{"client", peer}, {"why", words_of(exception)}});
    throw;
  }
}

}  // namespace synchrodb::net
