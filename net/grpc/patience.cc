#include "net/grpc/patience.h"

#include <algorithm>
#include <chrono>

namespace synchrodb::net {

kj::Duration patience_for(const grpc::ServerContext& context, kj::Duration most) {
  using std::chrono::system_clock;
  const system_clock::time_point deadline = context.deadline();
  if (deadline == system_clock::time_point::max()) return most;
  const auto left =
      std::chrono::duration_cast<std::chrono::nanoseconds>(deadline - system_clock::now());
  const kj::Duration wanted = std::max<std::int64_t>(left.count(), 0) * kj::NANOSECONDS;
  return std::min(most, wanted - std::min(wanted / 5, 100 * kj::MILLISECONDS));
}

}  // namespace synchrodb::net
