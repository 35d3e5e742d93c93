// Writes for which the leader's log has no room yet, in order of arrival.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "engine/replica/clients/accepted_request.h"
#include "engine/requests/command.h"

namespace synchrodb {

class WriteQueue {
 public:
  struct Write : AcceptedRequest {
    std::optional<RequestName> name;
    Instant deadline;
  };

  // A write with the name of a queued one takes over its place and its deadline. The older one is
  // dropped, and its responder returned; otherwise null. Deadlines must not fall.
  [[nodiscard]] std::unique_ptr<Responder> push(Write write);

  // Both need a queue that is not empty.
  const Write& front() const { return writes_.front(); }
  Write pop();

  bool empty() const { return writes_.empty(); }
  std::size_t size() const { return writes_.size(); }
  // Of the payloads.
  std::size_t bytes() const { return bytes_; }
  // The first write's; kNever without one.
  Instant deadline() const { return empty() ? kNever : front().deadline; }

 private:
  std::deque<Write> writes_;
  std::size_t popped_ = 0;
  std::map<RequestName, std::size_t> places_;  // counted from the first write ever
  std::size_t bytes_ = 0;
};

}  // namespace synchrodb
