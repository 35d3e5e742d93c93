// One lookup of a host's name that does not block the event loop.
//
// kj::Network::parseAddress() does not serve: in Cap'n Proto 1.1 it waits for its own thread.
#pragma once

#include <kj/async-io.h>

#include <string>

namespace synchrodb::net {

// `address`: "host:port", with an IPv6 address in brackets. The result connects to the first of the
// host's addresses that accepts, and its text has them all, separated by commas. A failure's text
// begins with "DNS lookup failed." and has that of gai_strerror(). Dropping the promise does not
// wait for the name server. `io` outlives the promise and its result.
kj::Promise<kj::Own<kj::NetworkAddress>> look_up_host(kj::AsyncIoContext& io,
                                                      const std::string& address);

}  // namespace synchrodb::net
