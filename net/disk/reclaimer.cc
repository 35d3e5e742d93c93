#include "net/disk/reclaimer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <future>
#include <memory>
#include <string>
#include <thread>

namespace synchrodb::net {
namespace {

constexpr off_t kFreedAtOnce = off_t{2} << 20;

// The kernel grants a write lease only to the sole opener of a file.
bool is_sole_opener(const Descriptor& file) {
  // A broken lease raises a signal: one that is ignored, and not SIGIO, which ends the process.
  return ::fcntl(file.get(), F_SETSIG, SIGURG) == 0 &&
         ::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(file.get(), F_SETLEASE, F_UNLCK) == 0;
}

// Syncs of other files wait while blocks are freed or discarded, so they get every other turn.
void shrink_in_steps(const Descriptor& file, off_t size) {
  while ((size -= kFreedAtOnce) > 0) {
    const auto began = std::chrono::steady_clock::now();
    if (::ftruncate(file.get(), size) != 0) return;
    std::this_thread::sleep_for(std::chrono::steady_clock::now() - began);
  }
}

// Whatever fails here, the last close frees the rest.
void reclaim(Descriptor held) {
  struct stat status {};
  const bool removed = ::fstat(held.get(), &status) == 0 && status.st_nlink == 0;
  if (!removed || !S_ISREG(status.st_mode) || status.st_size <= kFreedAtOnce) return;
  // `held` may be a mere O_PATH.
  const std::string path = "/proc/self/fd/" + std::to_string(held.get());
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  held = Descriptor();
  if (file && is_sole_opener(file)) shrink_in_steps(file, status.st_size);
}

}  // namespace

void Reclaimer::close(Descriptor fd) {
  if (fd) thread_.post([number = fd.release()] { reclaim(Descriptor(number)); });
}

void Reclaimer::wait() {
  auto reached = std::make_shared<std::promise<void>>();
  const std::future<void> done = reached->get_future();
  thread_.post([reached] { reached->set_value(); });
  done.wait();
}

}  // namespace synchrodb::net
