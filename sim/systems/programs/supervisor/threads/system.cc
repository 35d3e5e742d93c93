#include "sim/systems/programs/supervisor/threads/system.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>

namespace synchrodb::supervisor {
namespace {

template <class Transfer>
long without_waiting(const Fd& file, Transfer transfer) {
  const int before = file.flags();
  ::fcntl(file.get(), F_SETFL, before | O_NONBLOCK);
  long result = 0;
  do {
    result = result_or_errno(transfer());
  } while (result == -EINTR);
  ::fcntl(file.get(), F_SETFL, before);
  return result;
}

}  // namespace

Fd::~Fd() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

struct stat Fd::status() const {
  struct stat status {};
  if (descriptor_ >= 0) ::fstat(descriptor_, &status);
  return status;
}

Fd Fd::reopen(int flags) const {
  return Fd(::open(("/proc/self/fd/" + std::to_string(descriptor_)).c_str(), flags | O_CLOEXEC));
}

int Fd::flags() const {
  return ::fcntl(descriptor_, F_GETFL);
}

bool Fd::blocking() const {
  return (flags() & O_NONBLOCK) == 0;
}

short Fd::ready(short events) const {
  if (descriptor_ < 0) return POLLNVAL;
  pollfd polled{descriptor_, events, 0};
  while (::poll(&polled, 1, 0) < 0 && errno == EINTR) {
  }
  return polled.revents;
}

long Fd::write_without_waiting(std::string_view bytes) const {
  return without_waiting(*this, [&] { return ::write(descriptor_, bytes.data(), bytes.size()); });
}

long Fd::read_without_waiting(std::span<char> buffer) const {
  return without_waiting(*this, [&] { return ::read(descriptor_, buffer.data(), buffer.size()); });
}

std::string read_file(const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string contents;
  std::array<char, 4'096> chunk;
  for (long got = 0; (got = ::read(file.get(), chunk.data(), chunk.size())) > 0;) {
    contents.append(chunk.data(), static_cast<std::size_t>(got));
  }
  return contents;
}

void write_file(const std::string& path, std::string_view contents) {
  const Fd file(must(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0755), "open " + path));
  must(::write(file.get(), contents.data(), contents.size()), "write " + path);
}

}  // namespace synchrodb::supervisor
