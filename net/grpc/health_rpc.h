// The service of health_v1.proto. gRPC's own would start the threads of its callback API, which
// then take turns with the poller at every connection's I/O.
#pragma once

#include <kj/async.h>
#include <kj/timer.h>

#include <atomic>
#include <cstddef>

#include "net/grpc/answer_stream.h"
#include "net/grpc/health_v1.grpc.pb.h"
#include "net/grpc/poller.h"

namespace synchrodb::net {

// Open to all, and with a budget of its own: a balancer has no password, and must be answered by a
// server that is overloaded. The loop's thread.
class HealthRpc {
 public:
  HealthRpc(Poller& poller, kj::Timer& timer, std::size_t most_watches);

  grpc::Service& service() { return service_; }
  // Once the server has started.
  void accept();

  void set_serving(bool serving);
  // Watches are told that the server does not serve, and end.
  void close();

 private:
  class Watch;

  void notify_watches();

  grpc::health::v1::Health::AsyncService service_;
  Access anybody_{"", false};
  Budget budget_;
  CallStatistics statistics_;  // not published
  StreamHost streams_;
  std::atomic<bool> serving_ = false;  // checks read it on the poller's thread
  bool closed_ = false;
  kj::Own<kj::PromiseFulfiller<void>> change_;
  kj::ForkedPromise<void> changed_ = nullptr;
};

}  // namespace synchrodb::net
