// A server that is reached again after an outage.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "cmd/cli/transfer/link.h"

namespace synchrodb::cli::transfer {

class Peer {
 public:
  using Work = std::function<void(Link&)>;

  // Connects, and fails at once if it cannot. `greet` runs on each new connection.
  Peer(Progress& progress, net::Dialer& dialer, Endpoint endpoint, Work greet);

  // After an Outage, runs `work` again on a new connection, until --timeout has passed. So `work`
  // must be safe to repeat, and must receive the replies to all that it sends.
  void retrying(const Work& work);

  Link new_link() { return {progress_, dialer_, endpoint_}; }

 private:
  Progress& progress_;
  net::Dialer& dialer_;
  Endpoint endpoint_;
  Work greet_;
  std::optional<Link> link_;
};

}  // namespace synchrodb::cli::transfer
