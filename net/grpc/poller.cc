#include "net/grpc/poller.h"

#include <pthread.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "consensus/assert.h"

namespace synchrodb::net {
namespace {

// The loop gets its jobs when the queue runs dry, or after this many completions.
constexpr int kMostCompletionsInBatch = 64;

}  // namespace

Poller::~Poller() {
  SYNCHRODB_ASSERT(!thread_.joinable(), "a poller that ran was stopped");
}

void Poller::start() {
  thread_ = std::thread([this] { poll(); });
  pthread_setname_np(thread_.native_handle(), "grpc poller");
}

void Poller::stop() {
  SYNCHRODB_ASSERT(!has_calls(), "nothing starts on a queue that is shut down");
  queue_->Shutdown();
  thread_.join();
}

void Poller::poll() {
  void* tag = nullptr;
  bool ok = false;
  const auto next_at_once = [&] {
    return queue_->AsyncNext(&tag, &ok, gpr_inf_past(GPR_CLOCK_MONOTONIC)) ==
           grpc::CompletionQueue::GOT_EVENT;
  };
  while (queue_->Next(&tag, &ok)) {
    int left = kMostCompletionsInBatch;
    do {
      const Completion complete = *static_cast<Completion*>(tag);  // a copy outlives its owner
      complete(ok);
    } while (--left > 0 && next_at_once());
    if (for_loop_.empty()) continue;
    inbox_.sender()->post([jobs = std::exchange(for_loop_, {})] {
      for (const Job& job : jobs) job();
    });
  }
}

void Poller::to_poller(Job job) {
  for_poller_.push_back(std::move(job));
  if (for_poller_.size() > 1) return;
  handing_over_ = kj::evalLater([this] { hand_over(); }).eagerlyEvaluate(nullptr);
}

void Poller::hand_over() {
  bool alarm_is_set = false;
  {
    const std::lock_guard lock(mutex_);
    alarm_is_set = !handed_over_.empty();
    std::ranges::move(for_poller_, std::back_inserter(handed_over_));
  }
  for_poller_.clear();
  if (!alarm_is_set) alarm_.Set(queue_.get(), gpr_inf_past(GPR_CLOCK_MONOTONIC), &on_alarm_);
}

void Poller::run_handed_over() {
  std::vector<Job> jobs;
  {
    const std::lock_guard lock(mutex_);
    jobs.swap(handed_over_);
  }
  for (const Job& job : jobs) job();
}

}  // namespace synchrodb::net
