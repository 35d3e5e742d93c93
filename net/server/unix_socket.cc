#include "net/server/unix_socket.h"

#include <kj/io.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <system_error>

#include "net/loop/refusal.h"

namespace synchrodb::net {
namespace {

kj::AutoCloseFd new_unix_socket() {
  return kj::AutoCloseFd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

bool is_abandoned(const sockaddr_un& address) {
  struct stat file {};
  if (lstat(address.sun_path, &file) != 0 || !S_ISSOCK(file.st_mode)) return false;
  const kj::AutoCloseFd probe = new_unix_socket();
  if (probe.get() < 0) return false;
  return connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
         errno == ECONNREFUSED;
}

}  // namespace

kj::Own<kj::ConnectionReceiver> listen_at_unix_socket(Loop& loop, const NetworkSettings& settings) {
  const std::string& path = settings.unixsocket;
  const auto fail = [&path](int error) {
    refuse("cannot listen at " + path + " (unixsocket): " + std::generic_category().message(error));
  };
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) fail(ENAMETOOLONG);
  path.copy(address.sun_path, path.size());
  if (is_abandoned(address)) unlink(path.c_str());

  kj::AutoCloseFd fd = new_unix_socket();
  if (fd.get() < 0 || bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    fail(errno);
  }
  auto removal = kj::defer([path] { unlink(path.c_str()); });
  // Nobody can connect before listen().
  const auto mode =
      static_cast<mode_t>(std::stoi(std::to_string(settings.unixsocketperm), nullptr, 8));
  if (mode != 0 && chmod(path.c_str(), mode) != 0) fail(errno);
  if (listen(fd, static_cast<int>(settings.tcp_backlog)) != 0) fail(errno);
  return loop.io().lowLevelProvider->wrapListenSocketFd(kj::mv(fd)).attach(kj::mv(removal));
}

}  // namespace synchrodb::net
