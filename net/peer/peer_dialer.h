// How a node reaches the RPC port of another.
#pragma once

#include <kj/async-io.h>

#include <string>

#include "net/loop/loop.h"
#include "net/peer/resolver.h"
#include "net/tls/renewable_tls.h"

namespace synchrodb::net {

class PeerDialer {
 public:
  // All outlive the dialer. `tls`: null, or the RPC ports of the cluster speak TLS, and
  // certificates must name `name`, or the host of the address where that is empty.
  PeerDialer(Loop& loop, RenewableTls* tls, std::string name);

  // A connection to "host:port"; kj::Exception if there is none within `patience`, which
  // begins once the host's name is resolved. Parks.
  kj::Own<kj::AsyncIoStream> dial(const std::string& address, Duration patience) const;
  // The same in two steps, for whoever tells an address where nobody listens from one where
  // somebody does and says nothing.
  kj::Own<kj::AsyncIoStream> connect(const std::string& address, Duration patience) const;
  kj::Own<kj::AsyncIoStream> secure(kj::Own<kj::AsyncIoStream> plain, const std::string& address,
                                    Duration patience) const;

 private:
  Loop& loop_;
  RenewableTls* tls_;
  std::string name_;
  mutable Resolver resolver_;  // a cache
};

}  // namespace synchrodb::net
