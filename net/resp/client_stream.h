// The bytes of a client, plain or through TLS. Private to net/resp/.
#pragma once

#include <kj/async-io.h>

#include <memory>

#include "engine/server/host/client_stream.h"
#include "net/loop/loop.h"
#include "net/loop/socket_watch.h"

namespace synchrodb::net {

// Of a TCP or Unix socket that KJ has accepted; KJ's stream is let go.
// `fd` is set to the descriptor that the stream has instead.
std::unique_ptr<ClientStream> plain_stream(SocketWatch& watch, kj::Own<kj::AsyncIoStream> accepted,
                                           int& fd);
// Of what KJ reads and writes, TLS say, through the socket `fd`.
std::unique_ptr<ClientStream> stream_of(Loop& loop, kj::Own<kj::AsyncIoStream> stream, int fd);

}  // namespace synchrodb::net
