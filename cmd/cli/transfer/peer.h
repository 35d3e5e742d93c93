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

  // `notice` runs after each Outage in retrying(), and may throw to end the retries.
  void on_outage(std::function<void()> notice) { on_outage_ = std::move(notice); }

  // The reply to INFO.
  std::string info(std::string_view section);

  Link new_link() { return {progress_, dialer_, endpoint_}; }
  void connect(std::optional<Link>& link) { link.emplace(progress_, dialer_, endpoint_); }
  // Another connection to the same server.
  Peer as_user(std::string user, std::string password) {
    return {
        progress_, dialer_, {endpoint_.address, std::move(user), std::move(password)}, [](Link&) {
        }};
  }
  std::string address() const { return endpoint_.address.text(); }

 private:
  Progress& progress_;
  net::Dialer& dialer_;
  Endpoint endpoint_;
  Work greet_;
  std::function<void()> on_outage_ = [] {};
  std::optional<Link> link_;
};

}  // namespace synchrodb::cli::transfer
