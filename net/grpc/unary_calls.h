// Calls with one answer, from gRPC's threads to the event loop and back.
#pragma once

#include <grpcpp/grpcpp.h>
#include <kj/async.h>

#include <functional>
#include <list>
#include <optional>

#include "net/client/batcher.h"
#include "net/grpc/budget.h"
#include "net/grpc/call_statistics.h"
#include "net/grpc/calls.h"

namespace synchrodb::net {

// The messages of a call, and what they take of the budget until gRPC has done with them: a client
// that does not read its answers keeps its share.
template <class Request, class Response>
class CallMessages final : public grpc::MessageHolder<Request, Response> {
 public:
  explicit CallMessages(Budget& budget) : share(budget) {
    this->set_request(&request_);
    this->set_response(&response_);
  }
  void Release() override { delete this; }

  Share share;

 private:
  Request request_;
  Response response_;
};

template <class Request, class Response>
class CallAllocator final : public grpc::MessageAllocator<Request, Response> {
 public:
  explicit CallAllocator(Budget& budget) : budget_(budget) {}
  grpc::MessageHolder<Request, Response>* AllocateMessages() override {
    return new CallMessages<Request, Response>(budget_);
  }

 private:
  Budget& budget_;
};

// The calls that are under way. The loop's thread.
class UnaryCalls {
 public:
  // A call as the loop sees it. `begin` sends it; `weigh` counts the answer, and is false if there
  // is no room for it.
  struct Asked {
    Method method;
    grpc::CallbackServerContext* context;
    grpc::ServerUnaryReactor* reactor;
    std::function<Begun(Batcher&, CallOptions)> begin;
    std::function<bool()> weigh;
  };

  UnaryCalls(Batcher& batcher, CallStatistics& statistics, kj::Duration most_patience)
      : batcher_(batcher), statistics_(statistics), most_patience_(most_patience) {}

  void begin(Asked asked);
  // From here on, calls are refused; those under way go on.
  void close() { closed_ = true; }
  // Gives up what no client waits for any more. gRPC would tell of it, at the price of a thread's
  // wake-up for every call.
  void sweep();

 private:
  struct UnderWay {
    Asked asked;
    kj::Promise<void> work = nullptr;
  };
  using Place = std::list<UnderWay>::iterator;

  void finish(Place call, const grpc::Status& status);
  grpc::Status status_of_answer(UnderWay& call, const Answer& answer);

  Batcher& batcher_;
  CallStatistics& statistics_;
  kj::Duration most_patience_;
  bool closed_ = false;
  std::list<UnderWay> under_way_;
  std::list<UnderWay> over_;  // a promise cannot be dropped by its own continuation
};

}  // namespace synchrodb::net
