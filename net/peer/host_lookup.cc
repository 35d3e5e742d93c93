#include "net/peer/host_lookup.h"

#include <arpa/inet.h>
#include <kj/debug.h>
#include <kj/io.h>
#include <netdb.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <cstdint>
#include <future>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "net/loop/refusal.h"

namespace synchrodb::net {
namespace {

// Each is the bytes of a sockaddr.
using SocketAddresses = std::vector<std::string>;

struct LookupAnswer {
  int status = 0;  // of getaddrinfo()
  SocketAddresses addresses;
};

// The thread shares it with the event loop, since either may be done with it first.
struct PendingLookup {
  kj::AutoCloseFd answered;
  std::uint64_t signals = 0;
};

kj::Own<kj::NetworkAddress> as_kj_address(kj::Network& network, const std::string& bytes) {
  return network.getSockaddr(bytes.data(), static_cast<unsigned>(bytes.size()));
}

kj::Promise<kj::Own<kj::AsyncIoStream>> connect_to_first(kj::Network& network,
                                                         SocketAddresses addresses) {
  kj::Own<kj::NetworkAddress> first = as_kj_address(network, addresses.front());
  auto connected = kj::evalNow([&] { return first->connect(); });
  connected = connected.attach(kj::mv(first));
  addresses.erase(addresses.begin());
  if (addresses.empty()) return connected;
  return connected.catch_([&network, rest = std::move(addresses)](kj::Exception&&) {
    return connect_to_first(network, rest);
  });
}

class HostAddresses final : public kj::NetworkAddress {
 public:
  HostAddresses(kj::Network& network, SocketAddresses addresses)
      : network_(network), addresses_(std::move(addresses)) {}

  kj::Promise<kj::Own<kj::AsyncIoStream>> connect() override {
    return connect_to_first(network_, addresses_);
  }
  kj::Own<kj::ConnectionReceiver> listen() override {
    return as_kj_address(network_, addresses_.front())->listen();
  }
  kj::Own<kj::NetworkAddress> clone() override {
    return kj::heap<HostAddresses>(network_, addresses_);
  }
  kj::String toString() override {
    return kj::strArray(
        KJ_MAP(bytes, addresses_) { return as_kj_address(network_, bytes)->toString(); }, ",");
  }

 private:
  kj::Network& network_;
  SocketAddresses addresses_;  // at least one
};

bool is_ip_address(const std::string& host) {
  in6_addr ignored{};
  return ::inet_pton(AF_INET, host.c_str(), &ignored) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &ignored) == 1;
}

LookupAnswer ask_name_server(const std::string& host, const std::string& port) {
  addrinfo hints{};
  hints.ai_flags = AI_V4MAPPED | AI_ADDRCONFIG;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  LookupAnswer answer{::getaddrinfo(host.c_str(), port.c_str(), &hints, &found), {}};
  if (answer.status != 0) return answer;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    std::string bytes(reinterpret_cast<const char*>(one->ai_addr), one->ai_addrlen);
    if (std::ranges::count(answer.addresses, bytes) == 0)
      answer.addresses.push_back(std::move(bytes));
  }
  ::freeaddrinfo(found);
  return answer;
}

kj::Promise<LookupAnswer> ask_in_thread(kj::AsyncIoContext& io, const std::string& host,
                                        const std::string& port) {
  int fd = -1;
  KJ_SYSCALL(fd = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  const auto pending = std::make_shared<PendingLookup>(PendingLookup{kj::AutoCloseFd(fd)});
  std::promise<LookupAnswer> promised;
  const std::shared_future<LookupAnswer> answer = promised.get_future();
  std::thread([host, port, pending, promised = std::move(promised)]() mutable {
    promised.set_value(ask_name_server(host, port));
    ::eventfd_write(pending->answered.get(), 1);
  }).detach();
  kj::Own<kj::AsyncInputStream> signal = io.lowLevelProvider->wrapInputFd(fd);
  kj::Promise<void> signalled = signal->read(&pending->signals, sizeof pending->signals);
  // The stream must go before its descriptor, so it is attached first.
  return signalled.attach(kj::mv(signal)).attach(kj::cp(pending)).then([answer] {
    return answer.get();
  });
}

}  // namespace

kj::Promise<kj::Own<kj::NetworkAddress>> look_up_host(kj::AsyncIoContext& io,
                                                      const std::string& address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string::npos) return refusal("\"" + address + "\" is not HOST:PORT");
  std::string host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  kj::Network& network = io.provider->getNetwork();
  if (is_ip_address(host)) return network.parseAddress(address.c_str());
  return ask_in_thread(io, host, address.substr(colon + 1))
      .then([&network](LookupAnswer answer) -> kj::Promise<kj::Own<kj::NetworkAddress>> {
        if (answer.status != 0)
          return refusal(std::string("DNS lookup failed. ") + ::gai_strerror(answer.status));
        return kj::Own<kj::NetworkAddress>(
            kj::heap<HostAddresses>(network, std::move(answer.addresses)));
      });
}

}  // namespace synchrodb::net
