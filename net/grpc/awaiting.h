// How the calls of one method are taken from gRPC's completion queue.
#pragma once

#include <grpcpp/grpcpp.h>

#include <functional>
#include <memory>
#include <utility>

namespace synchrodb::net {

// A service's RequestX(): the next call of the method fills in context, request and writer, and
// completes the tag.
template <class Request, class Writer>
using RequestCall =
    std::function<void(grpc::ServerContext*, Request*, Writer*, grpc::CompletionQueue*,
                       grpc::ServerCompletionQueue*, void*)>;

// Awaits the first few calls of a method; further ones wait inside gRPC. Each call that arrives
// awaits its successor, with the handler that they all share.
template <class Handler>
void await_first_calls(Handler handler, void (*await)(const std::shared_ptr<const Handler>&)) {
  constexpr int kAwaited = 4;
  const auto shared = std::make_shared<const Handler>(std::move(handler));
  for (int i = 0; i < kAwaited; ++i) await(shared);
}

}  // namespace synchrodb::net
