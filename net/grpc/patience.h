// How long a call may take.
#pragma once

#include <grpcpp/grpcpp.h>
#include <kj/time.h>

namespace synchrodb::net {

// What the client's deadline leaves, at most `most`. A little less, so that the client is told how
// its call ended before it gives up by itself.
kj::Duration patience_for(const grpc::ServerContext& context, kj::Duration most);

}  // namespace synchrodb::net
