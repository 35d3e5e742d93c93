// Calls with one answer, while the event loop works on them.
#pragma once

#include <grpcpp/grpcpp.h>
#include <kj/async.h>

#include <functional>
#include <list>

#include "net/client/batcher.h"
#include "net/grpc/call_statistics.h"
#include "net/grpc/calls.h"
#include "net/grpc/poller.h"
#include "net/grpc/unary_call.h"

namespace synchrodb::net {

// The calls that are under way. The loop's thread.
class PendingCalls {
 public:
  // A call as the loop sees it. `begin` sends it; `weigh` counts the answer, and is false if there
  // is no room for it.
  struct Asked {
    Method method;
    UnaryCall* call;
    std::function<Begun(Batcher&, CallOptions)> begin;
    std::function<bool()> weigh;
  };

  PendingCalls(Poller& poller, Batcher& batcher, CallStatistics& statistics,
               kj::Duration most_patience)
      : poller_(poller),
        batcher_(batcher),
        statistics_(statistics),
        most_patience_(most_patience) {}

  void begin(Asked asked);
  // From here on, calls are refused; those under way go on.
  void close() { closed_ = true; }
  // Gives up what no client waits for any more.
  void sweep();

 private:
  struct UnderWay {
    Asked asked;
    kj::Promise<void> work = nullptr;
  };
  using Place = std::list<UnderWay>::iterator;

  void finish(Place call, const grpc::Status& status);
  grpc::Status status_of_answer(UnderWay& call, const Answer& answer);

  Poller& poller_;
  Batcher& batcher_;
  CallStatistics& statistics_;
  kj::Duration most_patience_;
  bool closed_ = false;
  std::list<UnderWay> under_way_;
  std::list<UnderWay> over_;  // a promise cannot be dropped by its own continuation
};

}  // namespace synchrodb::net
