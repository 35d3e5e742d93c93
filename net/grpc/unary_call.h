// A call with one answer, as gRPC's completion queue has it.
#pragma once

#include <grpcpp/grpcpp.h>
#include <grpcpp/support/async_unary_call.h>

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "net/grpc/awaiting.h"
#include "net/grpc/budget.h"
#include "net/grpc/poller.h"

namespace synchrodb::net {

// Deletes itself after finish(), when the answer has left or the client has gone.
class UnaryCall {
 public:
  virtual ~UnaryCall() = default;

  grpc::ServerContext& context() { return context_; }
  // Held until the call is deleted: a client that does not read its answers keeps its share.
  std::optional<Share> share;

  // Any thread.
  bool is_cancelled() const { return cancelled_; }
  // The poller's thread, once.
  virtual void finish(const grpc::Status& status) = 0;

 protected:
  explicit UnaryCall(Poller& poller) : presence_(poller) {
    context_.AsyncNotifyWhenDone(&on_done_);
  }
  Completion* on_finished() { return &on_finished_; }

 private:
  void release() {
    if (--awaited_ == 0) delete this;
  }

  Poller::Presence presence_;
  grpc::ServerContext context_;
  std::atomic<bool> cancelled_ = false;
  int awaited_ = 2;  // the completions below, which come in either order
  Completion on_finished_ = [this](bool) { release(); };
  Completion on_done_ = [this](bool) {
    cancelled_ = context_.IsCancelled();
    release();
  };
};

template <class Request, class Response>
class TypedCall final : public UnaryCall {
 public:
  using Writer = grpc::ServerAsyncResponseWriter<Response>;
  struct Handler {
    Poller& poller;
    RequestCall<Request, Writer> await;
    // On the poller's thread; sees to it that the call is finished.
    std::function<void(TypedCall&)> serve;
  };

  // Serves the method's calls until the server shuts down.
  static void accept(Handler handler) { await_first_calls(std::move(handler), await); }

  void finish(const grpc::Status& status) override {
    writer_.Finish(response, status, on_finished());
  }

  Request request;
  Response response;

 private:
  explicit TypedCall(std::shared_ptr<const Handler> handler)
      : UnaryCall(handler->poller), handler_(std::move(handler)) {}

  static void await(const std::shared_ptr<const Handler>& handler) {
    auto* call = new TypedCall(handler);
    grpc::ServerCompletionQueue* queue = handler->poller.queue();
    handler->await(&call->context(), &call->request, &call->writer_, queue, queue,
                   &call->on_arrival_);
  }

  void arrive(bool ok) {
    if (!ok) return delete this;  // the server has shut down
    await(handler_);
    handler_->serve(*this);
  }

  std::shared_ptr<const Handler> handler_;
  Writer writer_{&context()};
  Completion on_arrival_ = [this](bool ok) { arrive(ok); };
};

}  // namespace synchrodb::net
