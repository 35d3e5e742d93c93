#include "net/server/listeners.h"

#include <sys/socket.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <system_error>

#include "engine/server/options/host_port.h"
#include "net/loop/refusal.h"
#include "net/server/unix_socket.h"

namespace synchrodb::net {
namespace {

// KJ listens with the greatest backlog that there is, and does not say with which descriptor: it is
// found by the cookie that the kernel gave the socket. To listen again only changes the backlog.
void set_backlog(kj::ConnectionReceiver& door, std::int64_t connections) {
  const auto cookie_of = [](int descriptor) {
    std::uint64_t cookie = 0;
    socklen_t size = sizeof cookie;
    return getsockopt(descriptor, SOL_SOCKET, SO_COOKIE, &cookie, &size) == 0 ? cookie : 0;
  };
  std::uint64_t wanted = 0;
  const bool known = kj::runCatchingExceptions([&] {
                       kj::uint size = sizeof wanted;
                       door.getsockopt(SOL_SOCKET, SO_COOKIE, &wanted, &size);
                     }) == nullptr;
  if (!known || wanted == 0) return;  // not every kernel has cookies
  std::error_code failure;
  std::filesystem::directory_iterator entry("/proc/self/fd", failure);
  for (; !failure && entry != std::filesystem::directory_iterator(); entry.increment(failure)) {
    const int descriptor = std::atoi(entry->path().filename().c_str());
    if (cookie_of(descriptor) != wanted) continue;
    listen(descriptor, static_cast<int>(connections));
    return;
  }
}

}  // namespace

void Listeners::rpc(const Serve& serve) const {
  open("rpc-port", rpc_bind(options_), rpc_port(options_), serve);
}

void Listeners::resp(const ServeResp& serve) const {
  const auto open_resp = [&](const char* option, std::uint16_t port, RespPort kind) {
    open(option, options_.network.bind, port,
         [serve, kind](kj::Own<kj::ConnectionReceiver> door) { serve(kj::mv(door), kind); });
  };
  open_resp("port", options_.network.port, {});
  open_resp("tls-port", options_.tls.tls_port, {.with_tls = true});
  // A server that accepts only TLS must not get a plain port by this one.
  open_resp("forward-port", options_.network.forward_port,
            {.with_tls = options_.network.port == 0, .forwards = true});
  if (options_.network.unixsocket.empty()) return;
  auto receiver = std::make_shared<kj::Own<kj::ConnectionReceiver>>(
      listen_at_unix_socket(loop_, options_.network));
  loop_.spawn("unixsocket", [serve, receiver] { serve(kj::mv(*receiver), {.forwards = true}); });
}

void Listeners::http(const Serve& serve) const {
  open("http-port", http_bind(options_), http_port(options_), serve);
}

void Listeners::open(const char* option, const std::vector<std::string>& hosts, std::uint16_t port,
                     const Serve& serve) const {
  if (port == 0) return;
  for (const std::string& host : hosts) {
    const std::string address = is_wildcard(host) ? "*" : host;
    std::string failure;
    try {
      auto parsed = loop_.await(
          loop_.io().provider->getNetwork().parseAddress(kj::StringPtr(address.c_str()), port));
      auto receiver = std::make_shared<kj::Own<kj::ConnectionReceiver>>(parsed->listen());
      set_backlog(**receiver, options_.network.tcp_backlog);
      loop_.spawn(option, [serve, receiver] { serve(kj::mv(*receiver)); });
    } catch (const kj::Exception& exception) {
      failure = words_of(exception);
    }
    if (failure.empty()) continue;
    refuse("cannot listen at " + address + ":" + std::to_string(port) + " (" + option +
           "): " + failure);
  }
}

}  // namespace synchrodb::net
