// Clients that share work: some put it in, others take it and do it. A workload of them judges the
// answers itself, and at the end whether anything was forgotten.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "engine/requests/errors.h"
#include "engine/router/client.h"
#include "sim/clients/redis_client.h"
#include "sim/clients/transactions.h"

namespace synchrodb::sim {

// Whether a command was refused since some node does not know it yet: by the group, or by a leader
// of the older release. Workload judges whether that was right.
inline bool comes_too_early(const Reply& reply) {
  const InternalError error = internal_error_in(reply);
  return error == InternalError::kFeatureGated || error == InternalError::kUnknownCommand;
}

class Workers {
 public:
  enum class Kind : std::uint8_t { kPush, kTake, kLook };
  using End = Transactions::End;

  virtual ~Workers() = default;

  // Parks. `connection`: of the client `process`. Somebody has to put work in, whatever the mix, so
  // `kind` may be changed to kPush.
  virtual End perform(RedisClient& connection, RandomStream& random, std::int32_t process,
                      Kind& kind) = 0;
  // The same through the library, which asks every node. There is something to take, so whoever
  // waits for it is only served if he has it soon.
  virtual End perform(Client& client, RandomStream& random, std::int32_t process, Kind kind) = 0;
  // What has become of everything. Nobody may be amid a command. A run may end before the last node
  // of an older release was upgraded: then there is nothing yet.
  virtual End read_all(Client& client) = 0;

  // The first answer that was wrong, or the first piece of work that was lost.
  const std::optional<std::string>& contradiction() const { return contradiction_; }

 protected:
  static End refused(const Reply& error) {
    return comes_too_early(error) ? End::kTooEarly : End::kFailed;
  }
  void contradict(std::string what) {
    if (!contradiction_) contradiction_ = std::move(what);
  }

 private:
  std::optional<std::string> contradiction_;
};

}  // namespace synchrodb::sim
