// What the sources of Client share.
#pragma once

#include <algorithm>

#include "engine/router/client.h"

namespace synchrodb {

// Locks are held, and slots are between two groups, for a commit or two: the first pauses are
// short.
class Client::Retry {
 public:
  explicit Retry(Client& client)
      : client_(client), deadline_(client.clock_.now() + client.options_.call_timeout) {}

  // False: it is time to give up.
  bool pause() {
    const Instant now = client_.clock_.now();
    if (now >= deadline_) return false;
    sleep_until(client_.fibers_, now + client_.random_.between(longest_ / 2, longest_));
    longest_ = std::min(longest_ * 3 / 2, client_.options_.backoff_max);
    return true;
  }
  // To another client that is committing the same write. Taking over would waste its attempt, and
  // it would do the same in turn, so this outlasts its backoff and doubles.
  bool give_way() {
    const Instant now = client_.clock_.now();
    if (now >= deadline_) return false;
    const Duration pause = client_.random_.between(least_way_, least_way_ * 2);
    sleep_until(client_.fibers_, std::min(deadline_, now + pause));
    least_way_ = least_way_ * 2;
    return true;
  }
  bool in_time() const { return client_.clock_.now() < deadline_; }
  // After a refusal: at once if it has told where to go.
  bool goes_on(const Refusal& refusal) {
    return (client_.learn(refusal.detail) && in_time()) || pause();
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
  Instant deadline_;
  Duration longest_ = microseconds(600);
  Duration least_way_ = client_.options_.backoff_max;
};

}  // namespace synchrodb
