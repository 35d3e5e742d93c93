// How another thread hands work to the event loop.
//
// KJ's cross-thread fulfillers wake the loop while they hold a lock that it takes first thing.
// Where both threads share a core, that costs two more context switches.
#pragma once

#include <kj/async-unix.h>
#include <kj/io.h>

#include <functional>
#include <memory>
#include <mutex>
#include <vector>

namespace synchrodb::net {

class Inbox {
 public:
  using Job = std::function<void()>;

  // The end that other threads hold. It may outlive the inbox; what is posted then never runs.
  class Sender {
   public:
    Sender();

    // Any thread. Jobs run on the loop's, in the order in which they came; they must neither park
    // nor throw. All that come while the loop is busy cost it one wake-up.
    void post(Job job);

   private:
    friend class Inbox;

    kj::AutoCloseFd event_;
    std::mutex mutex_;
    std::vector<Job> jobs_;
  };

  // On the thread of the port, which outlives the inbox.
  explicit Inbox(kj::UnixEventPort& port);
  Inbox(const Inbox&) = delete;
  Inbox& operator=(const Inbox&) = delete;

  const std::shared_ptr<Sender>& sender() const { return sender_; }

 private:
  kj::Promise<void> receive();

  const std::shared_ptr<Sender> sender_ = std::make_shared<Sender>();
  kj::UnixEventPort::FdObserver observer_;
  std::vector<Job> taken_;  // kept for its memory
  kj::Promise<void> receiving_;
};

}  // namespace synchrodb::net
