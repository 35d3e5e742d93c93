// Answers Get and Put of synchrodb.v1 at once, and stores nothing: what gRPC and the load generator
// cost by themselves. One thread and a completion queue, which on two cores is faster than the
// callback API.
#include <absl/synchronization/mutex.h>
#include <grpcpp/grpcpp.h>

#include <cstdio>
#include <memory>
#include <string>

#include "net/grpc/synchrodb_v1.grpc.pb.h"

namespace synchrodb::load {
namespace {

using Service = v1::Database::AsyncService;

class Call {
 public:
  virtual ~Call() = default;
  // Its request has come, or its answer has left.
  virtual void proceed() = 0;
};

// Waits for one request, starts its successor, and deletes itself after the answer.
template <class Request, class Response, auto kAwait>
class EmptyCall final : public Call {
 public:
  static void await(Service& service, grpc::ServerCompletionQueue& queue, const Response& answer) {
    auto* call = new EmptyCall(service, queue, answer);
    (service.*kAwait)(&call->context_, &call->request_, &call->writer_, &queue, &queue,
                      static_cast<Call*>(call));
  }

  void proceed() override {
    if (answered_) return delete this;
    answered_ = true;
    await(service_, queue_, answer_);
    writer_.Finish(answer_, grpc::Status::OK, static_cast<Call*>(this));
  }

 private:
  EmptyCall(Service& service, grpc::ServerCompletionQueue& queue, const Response& answer)
      : service_(service), queue_(queue), answer_(answer) {}

  Service& service_;
  grpc::ServerCompletionQueue& queue_;
  const Response& answer_;
  grpc::ServerContext context_;
  Request request_;
  grpc::ServerAsyncResponseWriter<Response> writer_{&context_};
  bool answered_ = false;
};

int serve(const std::string& address) {
  constexpr int kAwaitedCalls = 64;  // of each method
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  Service service;
  grpc::ServerBuilder builder;
  builder.AddListeningPort(address, grpc::InsecureServerCredentials());
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  builder.RegisterService(&service);
  const std::unique_ptr<grpc::ServerCompletionQueue> queue = builder.AddCompletionQueue();
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  if (server == nullptr) return 1;  // gRPC has said why

  v1::GetResponse found;
  found.mutable_record()->set_value("x");
  v1::PutResponse applied;
  applied.set_applied(true);
  for (int i = 0; i < kAwaitedCalls; ++i) {
    EmptyCall<v1::GetRequest, v1::GetResponse, &Service::RequestGet>::await(service, *queue, found);
    EmptyCall<v1::PutRequest, v1::PutResponse, &Service::RequestPut>::await(service, *queue,
                                                                            applied);
  }
  void* tag = nullptr;
  bool ok = false;  // false only for an answer whose client has left: the server never shuts down
  while (queue->Next(&tag, &ok)) static_cast<Call*>(tag)->proceed();
  return 0;
}

}  // namespace
}  // namespace synchrodb::load

int main(int argc, char** argv) {
  if (argc == 2) return synchrodb::load::serve(std::string("127.0.0.1:") + argv[1]);
  std::fputs("usage: synchrodb-empty-grpc PORT\n", stderr);
  return 2;
}
