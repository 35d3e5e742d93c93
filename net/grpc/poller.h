// The thread that does gRPC's I/O, and how it trades work with the event loop.
//
// A call is cheaper than a thread's wake-up. So there is one such thread, where gRPC's callback API
// has several that take turns, and work crosses between it and the loop in batches.
#pragma once

#include <grpcpp/alarm.h>
#include <grpcpp/grpcpp.h>
#include <kj/async.h>

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "net/loop/inbox.h"

namespace synchrodb::net {

// Every tag of the completion queue points to one. It runs on the poller's thread, and may delete
// its owner.
using Completion = std::function<void(bool ok)>;

class Poller {
 public:
  // Must neither park nor throw. Jobs run in the order in which they came.
  using Job = Inbox::Job;

  // Part of every call, from when it is awaited until it is deleted.
  class Presence {
   public:
    explicit Presence(Poller& poller) : calls_(poller.calls_) { ++calls_; }
    ~Presence() { --calls_; }
    Presence(const Presence&) = delete;
    Presence& operator=(const Presence&) = delete;

   private:
    std::atomic<std::size_t>& calls_;
  };

  // On the thread of the loop that has this port.
  explicit Poller(kj::UnixEventPort& port) : inbox_(port) {}
  ~Poller() noexcept;
  Poller(const Poller&) = delete;
  Poller& operator=(const Poller&) = delete;

  // Once, before the server is built. The poller outlives the server.
  void attach(grpc::ServerBuilder& builder) { queue_ = builder.AddCompletionQueue(); }
  grpc::ServerCompletionQueue* queue() const { return queue_.get(); }

  // ---- The loop's thread.
  // Once the server has started.
  void start();
  void to_poller(Job job);
  // Resolves once the poller has run the jobs given so far, and then had nothing to do for about a
  // tenth of a millisecond. Calls and jobs that come meanwhile may wait for that long.
  kj::Promise<void> lull();
  bool has_calls() const { return calls_ != 0; }
  // After the server's shutdown, when it has no calls left.
  void stop();

  // ---- The poller's thread.
  void to_loop(Job job) { for_loop_.push_back(std::move(job)); }

 private:
  void poll();
  bool complete_ready();
  void pass_on();
  void watch_for_lull();
  void report_lull();
  void hand_over();
  void run_handed_over();

  std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::atomic<std::size_t> calls_ = 0;
  std::thread thread_;

  std::vector<Job> for_loop_;  // the poller's, until it has a batch
  Inbox inbox_;

  bool watches_for_lull_ = false;                                  // the poller's
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> lull_waiters_;  // the loop's

  std::vector<Job> for_poller_;  // the loop's, until its pending events have run
  kj::Promise<void> handing_over_ = nullptr;
  std::mutex mutex_;
  std::vector<Job> handed_over_;  // the alarm is set while there are any
  grpc::Alarm alarm_;
  Completion on_alarm_ = [this](bool) { run_handed_over(); };
};

}  // namespace synchrodb::net
