#include "net/loop/fiber_scheduler.h"

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "engine/base/prefetch.h"
#include "net/loop/loop.h"

namespace synchrodb::net {
namespace {

// A client's fiber keeps its connection on its stack, and has not run for a round trip: it would
// miss the cache line by line. Boost keeps the context at the top of the stack.
[[gnu::always_inline]] inline void prefetch_stack(const FiberScheduler::Context* worker,
                                                  const void* frame) {
  constexpr std::ptrdiff_t kFramesOfSwitch = 256;
  constexpr std::ptrdiff_t kMostBytes = 8192;
  if (frame == nullptr) return;
  const char* const begin = static_cast<const char*>(frame) - kFramesOfSwitch;
  const std::ptrdiff_t used = reinterpret_cast<const char*>(worker + 1) - begin;
  prefetch_bytes(begin, static_cast<std::size_t>(std::clamp<std::ptrdiff_t>(used, 0, kMostBytes)));
}

}  // namespace

void FiberScheduler::awakened(Context* context) noexcept {
  using boost::fibers::type;
  if (context->is_context(type::dispatcher_context)) {
    dispatcher_ = context;
  } else if (context->is_context(type::main_context)) {
    main_ = context;
  } else if (creating_) {
    created_ = context;
  } else {
    std::fputs("loop: a fiber waited for something of Boost.Fiber's own\n", stderr);
    std::abort();
  }
}

FiberScheduler::Context* FiberScheduler::pick_next() noexcept {
  if (budget_ > 0 && !ready_.empty() && (until_ == kNever || monotonic_now() < until_)) {
    --budget_;
    Context* worker = ready_.front().worker;
    ready_.pop_front();
    if (!ready_.empty()) prefetch_stack(ready_.front().worker, ready_.front().frame);
    return worker;
  }
  if (dispatch_first_ && dispatcher_ != nullptr) {
    dispatch_first_ = false;
    return std::exchange(dispatcher_, nullptr);
  }
  if (main_ != nullptr) return std::exchange(main_, nullptr);
  return std::exchange(dispatcher_, nullptr);
}

bool FiberScheduler::has_ready_fibers() const noexcept {
  return main_ != nullptr || dispatcher_ != nullptr;
}

void FiberScheduler::suspend_until(std::chrono::steady_clock::time_point const&) noexcept {
  std::fputs("loop: the main fiber blocked, or somebody used a timed wait of Boost's\n", stderr);
  std::abort();
}

FiberScheduler::Context* FiberScheduler::end_creation() {
  creating_ = false;
  return std::exchange(created_, nullptr);
}

}  // namespace synchrodb::net
