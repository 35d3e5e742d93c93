// What a Client does after a refusal.
#pragma once

#include "engine/router/client.h"

namespace synchrodb {

// For the attempts of one call. Each function returns false once the call has timed out.
class Client::Retry : public Backoff {
 public:
  explicit Retry(Client& client) : Backoff(client.make_backoff()), client_(client) {}

  // Returns at once if the refusal has told where to go.
  bool goes_on(const Refusal& refusal) {
    return (client_.learn(refusal.detail) && in_time()) || pause_for_slots();
  }
  // The same for a write, which then waits for a move that is slow to end.
  bool goes_on(const Refusal& refusal, const Request& write) {
    // The source's, the target's before its activation, and one more: most moves take no longer.
    constexpr int kUsualRefusals = 3;
    if (!goes_on(refusal)) return false;
    if (refusal.why != Refusal::Why::kElsewhere || ++elsewhere_ < kUsualRefusals) return true;
    return client_.await_activation(write, *this);
  }

 private:
  Client& client_;
  int elsewhere_ = 0;
};

}  // namespace synchrodb
