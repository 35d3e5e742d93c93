// Clients that share work: some put it in, others take it and do it. A workload of them judges the
// answers itself, and at the end whether anything was forgotten.
#pragma once

#include <cstdint>
#include <string_view>

#include "sim/workload/operations.h"

namespace synchrodb::sim {

// A run may end before the last node of an older release was upgraded: then read_all() finds
// nothing yet.
class Workers : public Operations {
 public:
  Route route_of(std::string_view /*kind*/) const final { return Route::kConnection; }
  std::string_view draw_read(RandomStream& /*random*/, bool /*by_lease*/) const final {
    return look_;
  }
  End perform(Call& call) final {
    auto kind = kind_named<Kind>(
        call.kind, {{push_, Kind::kPush}, {take_, Kind::kTake}, {look_, Kind::kLook}});
    if (call.connection == nullptr) return work(call.client, call.random, call.process, kind);
    const End end = work(*call.connection, call.random, call.process, kind);
    if (kind == Kind::kPush) call.kind = push_;
    return end;
  }

 protected:
  enum class Kind : std::uint8_t { kPush, kTake, kLook };

  // The names of the three kinds in the workload table.
  Workers(std::string_view push, std::string_view take, std::string_view look)
      : push_(push), take_(take), look_(look) {}

  // Parks. `connection`: of the client `process`. Somebody has to put work in, whatever the mix, so
  // `kind` may be changed to kPush.
  virtual End work(RedisClient& connection, RandomStream& random, std::int32_t process,
                   Kind& kind) = 0;
  // The same through the library, which asks every node. There is something to take, so whoever
  // waits for it is only served if he has it soon.
  virtual End work(Client& client, RandomStream& random, std::int32_t process, Kind kind) = 0;

  static End refused(const Reply& error) {
    return comes_too_early(error) ? End::kTooEarly : End::kFailed;
  }

 private:
  std::string_view push_;
  std::string_view take_;
  std::string_view look_;
};

}  // namespace synchrodb::sim
