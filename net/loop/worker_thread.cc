#include "net/loop/worker_thread.h"

#include <pthread.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

namespace synchrodb::net {
namespace {

// As in sched_setattr(2). The kernel's header clashes with the C library's.
struct SchedulingAttributes {
  std::uint32_t size;
  std::uint32_t policy;
  std::uint64_t flags;
  std::int32_t nice;
  std::uint32_t priority;
  std::uint64_t runtime_ns;
  std::uint64_t deadline_ns;
  std::uint64_t period_ns;
};

// Since Linux 6.12 a thread with a short time slice runs sooner after it wakes, and gets no larger
// share of the CPU. Older kernels ignore the request, and a refusal does no harm.
void ask_for_short_time_slice() {
  SchedulingAttributes own{};
  if (syscall(SYS_sched_getattr, 0, &own, sizeof own, 0) != 0 || own.policy != SCHED_OTHER) return;
  own.runtime_ns = 100'000;  // the least that is granted
  syscall(SYS_sched_setattr, 0, &own, 0);
}

}  // namespace

WorkerThread::WorkerThread(const std::string& name) : thread_([this] { run(); }) {
  pthread_setname_np(thread_.native_handle(), name.substr(0, 15).c_str());
}

WorkerThread::~WorkerThread() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  news_.notify_one();
  thread_.join();
}

void WorkerThread::post(std::function<void()> work) {
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back(std::move(work));
  }
  news_.notify_one();
}

void WorkerThread::run() {
  ask_for_short_time_slice();  // it mostly starts I/O that a request waits for
  std::unique_lock lock(mutex_);
  while (true) {
    news_.wait(lock, [this] { return ending_ || !jobs_.empty(); });
    if (jobs_.empty()) return;
    std::function<void()> work = std::move(jobs_.front());
    jobs_.pop_front();
    lock.unlock();
    work();
    work = nullptr;
    lock.lock();
  }
}

}  // namespace synchrodb::net
