// A thread beside the loop, for calls that block.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

namespace synchrodb::net {

// Work runs in the order in which it was given: fdatasync and the like.
class WorkerThread {
 public:
  explicit WorkerThread(const std::string& name);  // as `top -H` shows it, at most 15 bytes
  ~WorkerThread();                                 // finishes the work that it has
  WorkerThread(const WorkerThread&) = delete;
  WorkerThread& operator=(const WorkerThread&) = delete;

  // Any thread. A fiber that waits for its work uses Loop::beside().
  void post(std::function<void()> work);

 private:
  void run();

  std::mutex mutex_;
  std::condition_variable news_;
  std::deque<std::function<void()>> jobs_;
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace synchrodb::net
