// The contexts of kernel AIO. handlers/aio_calls.cc has its calls.
#pragma once

#include <linux/aio_abi.h>

#include <deque>
#include <map>
#include <memory>

#include "sim/systems/programs/supervisor/threads/thread.h"

namespace synchrodb::supervisor {

struct AioContext {
  std::size_t capacity = 0;
  std::size_t under_way = 0;
  std::deque<io_event> events = {};
  bool is_destroyed = false;
};

// By process and by the id that it knows.
using AioContexts = std::map<std::pair<pid_t, Address>, std::shared_ptr<AioContext>>;

}  // namespace synchrodb::supervisor
