// How another thread hands work to the event loop.
#pragma once

#include <kj/async.h>

#include <functional>
#include <mutex>
#include <vector>

namespace synchrodb::net {

class Inbox {
 public:
  using Job = std::function<void()>;

  // Any thread. Jobs run on the loop's, in the order in which they came; they must neither park nor
  // throw. All that come while the loop is busy cost it one wake-up.
  void post(Job job);

  // The loop's thread: runs what is posted, until the promise is dropped.
  kj::Promise<void> run();

 private:
  kj::Promise<void> wait();

  std::mutex mutex_;
  std::vector<Job> jobs_;
  kj::Own<kj::CrossThreadPromiseFulfiller<void>> wake_;  // null: the loop is awake
};

}  // namespace synchrodb::net
