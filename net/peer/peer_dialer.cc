#include "net/peer/peer_dialer.h"

#include <utility>

#include "engine/server/options/host_port.h"
#include "net/log/log.h"
#include "net/loop/refusal.h"
#include "net/peer/peer_socket.h"
#include "net/tls/ending_stream.h"

namespace synchrodb::net {
namespace {

bool is_numeric_host(const std::string& host) {
  return host.find(':') != host.npos || host.find_first_not_of("0123456789.") == host.npos;
}

constexpr auto kAdviseOnNames = [](kj::Exception&& exception) -> kj::Own<kj::AsyncIoStream> {
  const std::string why = words_of(exception);
  if (why.find("certificate") == why.npos) kj::throwFatalException(kj::mv(exception));
  refuse(why +
         " (certificates are checked against DNS names, not IP addresses: set "
         "tls-peer-name to a name that those of all nodes carry)");
};

}  // namespace

PeerDialer::PeerDialer(Loop& loop, RenewableTls* tls, std::string name)
    : loop_(loop), tls_(tls), name_(std::move(name)), resolver_(loop.io()) {
  resolver_.on_trouble = [](const std::string& what) {
    log_event(LogLevel::kWarning, "peer", what);
  };
}

kj::Own<kj::AsyncIoStream> PeerDialer::dial(const std::string& address, Duration patience) const {
  return secure(connect(address, patience), address, patience);
}

kj::Own<kj::AsyncIoStream> PeerDialer::connect(const std::string& address,
                                               Duration patience) const {
  Resolver::Address host = loop_.await(resolver_.resolve(address));
  auto stream =
      loop_.await(loop_.timer().timeoutAfter(patience.ns * kj::NANOSECONDS, host->connect()));
  set_up_peer_socket(*stream);
  return stream;
}

kj::Own<kj::AsyncIoStream> PeerDialer::secure(kj::Own<kj::AsyncIoStream> plain,
                                              const std::string& address, Duration patience) const {
  if (tls_ == nullptr) return plain;
  std::string name = name_;
  if (name.empty()) {
    const Result<HostPort> parsed = parse_host_port(address);
    if (!parsed) refuse(parsed.error().message);
    name = parsed.value().host;
  }
  auto secured = tls_->now().wrapClient(kj::mv(plain), kj::StringPtr(name.c_str(), name.size()));
  if (name_.empty() && is_numeric_host(name)) secured = secured.catch_(kAdviseOnNames);
  return ends_with_notice(
      loop_.await(loop_.timer().timeoutAfter(patience.ns * kj::NANOSECONDS, kj::mv(secured))));
}

}  // namespace synchrodb::net
