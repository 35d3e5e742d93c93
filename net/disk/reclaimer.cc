#include "net/disk/reclaimer.h"

#include <unistd.h>

#include <future>
#include <memory>

namespace synchrodb::net {

void Reclaimer::close(Descriptor fd) {
  if (fd) thread_.post([number = fd.release()] { ::close(number); });
}

void Reclaimer::wait() {
  auto reached = std::make_shared<std::promise<void>>();
  const std::future<void> done = reached->get_future();
  thread_.post([reached] { reached->set_value(); });
  done.wait();
}

}  // namespace synchrodb::net
