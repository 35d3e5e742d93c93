// The service of synchrodb_v1.proto.
#pragma once

#include <cstddef>

#include "net/client/batcher.h"
#include "net/client/database.h"
#include "net/grpc/access.h"
#include "net/grpc/answer_stream.h"
#include "net/grpc/budget.h"
#include "net/grpc/call_statistics.h"
#include "net/grpc/inbox.h"
#include "net/grpc/synchrodb_v1.grpc.pb.h"
#include "net/grpc/unary_calls.h"

namespace synchrodb::net {

struct RpcLimits {
  std::size_t calls = 10'000;  // under way at once, streams included
  std::size_t bytes = std::size_t{256} << 20;
  std::size_t watches = 1'000;
  kj::Duration patience = 10 * kj::SECONDS;  // for one answer of the cluster
};

// gRPC calls the methods on its own threads; everything else belongs to the loop's thread.
class DatabaseRpc final : public v1::Database::CallbackService {
 public:
  DatabaseRpc(Database& database, kj::Timer& timer, Access access, const RpcLimits& limits);
  ~DatabaseRpc() noexcept override = default;

  // Serves until the promise is dropped.
  kj::Promise<void> run();
  // Ends the watches and refuses new calls; those under way go on.
  void close() {
    closing_->fulfill();
    calls_.close();
  }
  // Fulfilled when all that gRPC has told of until now is done.
  kj::Promise<void> drained();

  const CallStatistics& statistics() const { return statistics_; }
  const Budget& budget() const { return budget_; }
  const Batcher::Counters& batches() const { return batcher_.counters(); }
  std::size_t watches() const { return watches_; }

  grpc::ServerUnaryReactor* Get(grpc::CallbackServerContext* context, const v1::GetRequest* request,
                                v1::GetResponse* response) override {
    return answer(Method::kGet, *context, *request, *response);
  }
  grpc::ServerUnaryReactor* Put(grpc::CallbackServerContext* context, const v1::PutRequest* request,
                                v1::PutResponse* response) override {
    return answer(Method::kPut, *context, *request, *response);
  }
  grpc::ServerUnaryReactor* Delete(grpc::CallbackServerContext* context,
                                   const v1::DeleteRequest* request,
                                   v1::DeleteResponse* response) override {
    return answer(Method::kDelete, *context, *request, *response);
  }
  grpc::ServerUnaryReactor* CompareAndSet(grpc::CallbackServerContext* context,
                                          const v1::CompareAndSetRequest* request,
                                          v1::CompareAndSetResponse* response) override {
    return answer(Method::kCompareAndSet, *context, *request, *response);
  }
  grpc::ServerUnaryReactor* Transact(grpc::CallbackServerContext* context,
                                     const v1::TransactRequest* request,
                                     v1::TransactResponse* response) override {
    return answer(Method::kTransact, *context, *request, *response);
  }
  grpc::ServerUnaryReactor* Read(grpc::CallbackServerContext* context,
                                 const v1::ReadRequest* request,
                                 v1::ReadResponse* response) override {
    return answer(Method::kRead, *context, *request, *response);
  }
  grpc::ServerUnaryReactor* OpenSession(grpc::CallbackServerContext* context,
                                        const v1::OpenSessionRequest* request,
                                        v1::OpenSessionResponse* response) override {
    return answer(Method::kOpenSession, *context, *request, *response);
  }
  grpc::ServerUnaryReactor* CloseSession(grpc::CallbackServerContext* context,
                                         const v1::CloseSessionRequest* request,
                                         v1::CloseSessionResponse* response) override {
    return answer(Method::kCloseSession, *context, *request, *response);
  }
  grpc::ServerWriteReactor<v1::ScanResponse>* Scan(grpc::CallbackServerContext* context,
                                                   const v1::ScanRequest* request) override;
  grpc::ServerWriteReactor<v1::WatchResponse>* Watch(grpc::CallbackServerContext* context,
                                                     const v1::WatchRequest* request) override;

 private:
  template <class Request, class Response>
  grpc::ServerUnaryReactor* answer(Method method, grpc::CallbackServerContext& context,
                                   const Request& request, Response& response);
  kj::Promise<void> sweep();

  Access access_;
  RpcLimits limits_;
  Budget budget_;
  CallStatistics statistics_;
  Inbox inbox_;
  kj::Timer& timer_;
  Batcher batcher_;
  UnaryCalls calls_;
  kj::Own<kj::PromiseFulfiller<void>> closing_;
  StreamHost streams_;
  std::size_t watches_ = 0;

  CallAllocator<v1::GetRequest, v1::GetResponse> get_{budget_};
  CallAllocator<v1::PutRequest, v1::PutResponse> put_{budget_};
  CallAllocator<v1::DeleteRequest, v1::DeleteResponse> delete_{budget_};
  CallAllocator<v1::CompareAndSetRequest, v1::CompareAndSetResponse> compare_and_set_{budget_};
  CallAllocator<v1::TransactRequest, v1::TransactResponse> transact_{budget_};
  CallAllocator<v1::ReadRequest, v1::ReadResponse> read_{budget_};
  CallAllocator<v1::OpenSessionRequest, v1::OpenSessionResponse> open_session_{budget_};
  CallAllocator<v1::CloseSessionRequest, v1::CloseSessionResponse> close_session_{budget_};
};

}  // namespace synchrodb::net
