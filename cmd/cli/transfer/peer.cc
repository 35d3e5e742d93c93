#include "cmd/cli/transfer/peer.h"

#include "cmd/cli/transfer/failure.h"

namespace synchrodb::cli::transfer {

Peer::Peer(Progress& progress, net::Dialer& dialer, Endpoint endpoint, Work greet)
    : progress_(progress),
      dialer_(dialer),
      endpoint_(std::move(endpoint)),
      greet_(std::move(greet)) {
  greet_(link_.emplace(progress_, dialer_, endpoint_));
}

void Peer::retrying(const Work& work) {
  constexpr kj::Duration kPause = 200 * kj::MILLISECONDS;
  const Progress::Clock::time_point begin = Progress::Clock::now();
  for (bool first = true;; first = false) {
    try {
      if (!link_) greet_(link_.emplace(progress_, dialer_, endpoint_));
      return work(*link_);
    } catch (const Outage& outage) {
      link_.reset();
      on_outage_();
      if (progress_.timed_out(begin)) throw;
      if (first) progress_.say(std::string(outage.what()) + "; trying again");
    } catch (const Failure&) {
      link_.reset();  // replies may be left over
      throw;
    }
    progress_.sleep(kPause);
  }
}

std::string Peer::info(std::string_view section) {
  std::string text;
  retrying([&](Link& link) {
    link.send({"INFO", section});
    text = link.receive(Reply::Kind::kBulk).text();
  });
  return text;
}

}  // namespace synchrodb::cli::transfer
