// The service of synchrodb_v1.proto.
#pragma once

#include <cstddef>

#include "net/client/batcher.h"
#include "net/client/database.h"
#include "net/grpc/access.h"
#include "net/grpc/answer_stream.h"
#include "net/grpc/budget.h"
#include "net/grpc/call_statistics.h"
#include "net/grpc/pending_calls.h"
#include "net/grpc/poller.h"
#include "net/grpc/synchrodb_v1.grpc.pb.h"
#include "net/grpc/watch_stream.h"

namespace synchrodb::net {

struct RpcLimits {
  std::size_t calls = 10'000;  // under way at once, streams included
  std::size_t bytes = std::size_t{256} << 20;
  std::size_t watches = 1'000;
  kj::Duration patience = 10 * kj::SECONDS;  // for one answer of the cluster
};

// The loop's thread.
class DatabaseRpc {
 public:
  DatabaseRpc(Poller& poller, Database& database, kj::Timer& timer, Access access,
              const RpcLimits& limits);

  grpc::Service& service() { return service_; }
  // Once the server has started.
  void accept();
  // Ends the watches and refuses new calls; those under way go on.
  void close() {
    closing_->fulfill();
    calls_.close();
  }

  const CallStatistics& statistics() const { return statistics_; }
  const Budget& budget() const { return budget_; }
  const Batcher::Counters& batches() const { return batcher_.counters(); }
  std::size_t watches() const { return watches_.count; }

 private:
  using Service = v1::Database::AsyncService;

  template <class Base, class Request, class Response>
  void accept(Method method,
              void (Base::*await)(grpc::ServerContext*, Request*,
                                  grpc::ServerAsyncResponseWriter<Response>*,
                                  grpc::CompletionQueue*, grpc::ServerCompletionQueue*, void*));
  // The poller's thread.
  template <class Request, class Response>
  void admit(Method method, TypedCall<Request, Response>& call);
  kj::Promise<void> sweep();

  Service service_;
  Poller& poller_;
  Access access_;
  RpcLimits limits_;
  Budget budget_;
  CallStatistics statistics_;
  kj::Timer& timer_;
  Batcher batcher_;
  PendingCalls calls_;
  kj::Own<kj::PromiseFulfiller<void>> closing_;
  StreamHost streams_;
  Watches watches_;
  kj::Promise<void> sweeping_ = nullptr;
};

}  // namespace synchrodb::net
