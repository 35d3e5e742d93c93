#include "net/grpc/database_rpc.h"

#include <utility>

#include "net/grpc/scan_stream.h"
#include "net/grpc/statuses.h"
#include "net/grpc/watch_stream.h"

namespace synchrodb::net {
namespace {

constexpr kj::Duration kSweep = 100 * kj::MILLISECONDS;

// A stream that says no, and nothing else.
template <class Response>
class RefusedStream final : public grpc::ServerWriteReactor<Response> {
 public:
  explicit RefusedStream(const grpc::Status& status) { this->Finish(status); }
  void OnDone() override { delete this; }
};

}  // namespace

DatabaseRpc::DatabaseRpc(Database& database, kj::Timer& timer, Access access,
                         const RpcLimits& limits)
    : access_(std::move(access)),
      limits_(limits),
      budget_(limits.calls, limits.bytes),
      timer_(timer),
      batcher_(database, timer),
      calls_(batcher_, statistics_, limits.patience),
      streams_{inbox_, budget_, statistics_, database, timer, limits.patience, nullptr} {
  auto paf = kj::newPromiseAndFulfiller<void>();
  closing_ = kj::mv(paf.fulfiller);
  streams_.closing = paf.promise.fork();
  SetMessageAllocatorFor_Get(&get_);
  SetMessageAllocatorFor_Put(&put_);
  SetMessageAllocatorFor_Delete(&delete_);
  SetMessageAllocatorFor_CompareAndSet(&compare_and_set_);
  SetMessageAllocatorFor_Transact(&transact_);
  SetMessageAllocatorFor_Read(&read_);
  SetMessageAllocatorFor_OpenSession(&open_session_);
  SetMessageAllocatorFor_CloseSession(&close_session_);
}

kj::Promise<void> DatabaseRpc::run() {
  return inbox_.run().exclusiveJoin(sweep());
}

kj::Promise<void> DatabaseRpc::sweep() {
  return timer_.afterDelay(kSweep).then([this] {
    calls_.sweep();
    return sweep();
  });
}

kj::Promise<void> DatabaseRpc::drained() {
  auto paf = kj::newPromiseAndFulfiller<void>();
  auto done = std::make_shared<kj::Own<kj::PromiseFulfiller<void>>>(kj::mv(paf.fulfiller));
  inbox_.post([done] { (*done)->fulfill(); });
  return kj::mv(paf.promise);
}

template <class Request, class Response>
grpc::ServerUnaryReactor* DatabaseRpc::answer(Method method, grpc::CallbackServerContext& context,
                                              const Request& request, Response& response) {
  grpc::ServerUnaryReactor* const reactor = context.DefaultReactor();
  Share& share =
      static_cast<CallMessages<Request, Response>*>(context.GetRpcAllocatorState())->share;
  std::optional<grpc::Status> no = access_.refuses(context);
  if (!no && !share.enter(request.SpaceUsedLong())) {
    no = not_executed(context, grpc::StatusCode::RESOURCE_EXHAUSTED,
                      "too many calls are under way, or calls that are too large");
  }
  if (no) {
    statistics_.ended(method, no->error_code());
    reactor->Finish(*no);
    return reactor;
  }
  inbox_.post([this, method, &context, reactor, &request, &response, &share] {
    calls_.begin({method, &context, reactor,
                  [&request, &response](Batcher& batcher, CallOptions call) {
                    return begin_call(batcher, request, response, call);
                  },
                  [&response, &share] { return share.grow(response.ByteSizeLong()); }});
  });
  return reactor;
}

grpc::ServerWriteReactor<v1::ScanResponse>* DatabaseRpc::Scan(grpc::CallbackServerContext* context,
                                                              const v1::ScanRequest* request) {
  if (const auto no = access_.refuses(*context)) {
    statistics_.ended(Method::kScan, no->error_code());
    return new RefusedStream<v1::ScanResponse>(*no);
  }
  auto* stream = new ScanStream(streams_, *context, *request);
  stream->begin();
  return stream;
}

grpc::ServerWriteReactor<v1::WatchResponse>* DatabaseRpc::Watch(
    grpc::CallbackServerContext* context, const v1::WatchRequest* request) {
  if (const auto no = access_.refuses(*context)) {
    statistics_.ended(Method::kWatch, no->error_code());
    return new RefusedStream<v1::WatchResponse>(*no);
  }
  auto* stream = new WatchStream(streams_, *context, *request, watches_, limits_.watches);
  stream->begin();
  return stream;
}

}  // namespace synchrodb::net
