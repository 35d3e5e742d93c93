#include "net/grpc/database_rpc.h"

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "net/grpc/scan_stream.h"
#include "net/grpc/statuses.h"

namespace synchrodb::net {
namespace {

constexpr kj::Duration kSweep = 100 * kj::MILLISECONDS;

}  // namespace

DatabaseRpc::DatabaseRpc(Poller& poller, Database& database, kj::Timer& timer, Access access,
                         const RpcLimits& limits)
    : poller_(poller),
      access_(std::move(access)),
      limits_(limits),
      budget_(limits.calls, limits.bytes),
      timer_(timer),
      batcher_(database, timer, std::bind_front(&Poller::lull, &poller)),
      calls_(poller, batcher_, statistics_, limits.patience),
      streams_{poller, access_, budget_, statistics_, timer},
      watches_{database, limits.watches} {
  auto paf = kj::newPromiseAndFulfiller<void>();
  closing_ = kj::mv(paf.fulfiller);
  watches_.closing = paf.promise.fork();
}

void DatabaseRpc::accept() {
  accept(Method::kGet, &Service::RequestGet);
  accept(Method::kPut, &Service::RequestPut);
  accept(Method::kDelete, &Service::RequestDelete);
  accept(Method::kCompareAndSet, &Service::RequestCompareAndSet);
  accept(Method::kTransact, &Service::RequestTransact);
  accept(Method::kRead, &Service::RequestRead);
  accept(Method::kOpenSession, &Service::RequestOpenSession);
  accept(Method::kCloseSession, &Service::RequestCloseSession);
  const auto scan = [this] {
    return std::make_unique<ScanStream>(streams_, batcher_.database(), limits_.patience);
  };
  const auto watch = [this] { return std::make_unique<WatchStream>(streams_, watches_); };
  ScanStream::accept({std::bind_front(&Service::RequestScan, &service_), scan});
  WatchStream::accept({std::bind_front(&Service::RequestWatch, &service_), watch});
  sweeping_ = sweep().eagerlyEvaluate(nullptr);
}

template <class Base, class Request, class Response>
void DatabaseRpc::accept(Method method,
                         void (Base::*await)(grpc::ServerContext*, Request*,
                                             grpc::ServerAsyncResponseWriter<Response>*,
                                             grpc::CompletionQueue*, grpc::ServerCompletionQueue*,
                                             void*)) {
  using Call = TypedCall<Request, Response>;
  Call::accept({poller_, std::bind_front(await, &service_),
                [this, method](Call& call) { admit(method, call); }});
}

template <class Request, class Response>
void DatabaseRpc::admit(Method method, TypedCall<Request, Response>& call) {
  std::optional<grpc::Status> refusal = access_.refuses(call.context());
  if (!refusal && !call.share.emplace(budget_).enter(call.request.SpaceUsedLong())) {
    refusal = not_executed(call.context(), grpc::StatusCode::RESOURCE_EXHAUSTED,
                           "too many calls are under way, or calls that are too large");
  }
  if (refusal) {
    statistics_.ended(method, refusal->error_code());
    return call.finish(*refusal);
  }
  poller_.to_loop([this, method, &call] {
    calls_.begin({method, &call,
                  [&call](Batcher& batcher, CallOptions options) {
                    return begin_call(batcher, call.request, call.response, options);
                  },
                  [&call] { return call.share->grow(call.response.ByteSizeLong()); }});
  });
}

kj::Promise<void> DatabaseRpc::sweep() {
  return timer_.afterDelay(kSweep).then([this] {
    calls_.sweep();
    return sweep();
  });
}

}  // namespace synchrodb::net
